<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="proofmark" tests="54" failures="21" errors="0" time="4.200">
    <testsuite name="transaction-commit at ci" tests="4" skipped="0" errors="0" failures="0" time="0.000">
        <properties>
            <property name="command" value="proofmark check transaction-commit --bound ci --threads 2 --timeout 60s"/>
            <property name="purpose" value="The size that the paper&apos;s authors check."/>
            <property name="constant.participants" value="3"/>
            <property name="distinct" value="33"/>
            <property name="generated" value="94"/>
            <property name="depth" value="7"/>
        </properties>
        <testcase name="AC1 agreement" classname="transaction-commit at ci" time="0.000"/>
        <testcase name="can commit" classname="transaction-commit at ci" time="0.000"/>
        <testcase name="explored exhaustively" classname="transaction-commit at ci" time="0.000"/>
        <testcase name="not vacuous" classname="transaction-commit at ci" time="0.000"/>
    </testsuite>
    <testsuite name="two-phase-commit at textbook" tests="6" skipped="0" errors="0" failures="0" time="3.100">
        <properties>
            <property name="command" value="proofmark check two-phase-commit --bound textbook --set participants=9 --threads 2 --timeout 60s"/>
            <property name="purpose" value="The count that TLC publishes for this specification."/>
            <property name="constant.participants" value="9"/>
            <property name="distinct" value="10340352"/>
            <property name="generated" value="123558402"/>
            <property name="depth" value="11"/>
        </properties>
        <testcase name="AC1 agreement" classname="two-phase-commit at textbook" time="0.000"/>
        <testcase name="AC2 stability" classname="two-phase-commit at textbook" time="0.000"/>
        <testcase name="every vote is decided upon" classname="two-phase-commit at textbook" time="0.000"/>
        <testcase name="implements transaction commit" classname="two-phase-commit at textbook" time="0.000"/>
        <testcase name="explored exhaustively" classname="two-phase-commit at textbook" time="3.100"/>
        <testcase name="not vacuous" classname="two-phase-commit at textbook" time="0.000"/>
    </testsuite>
    <testsuite name="two-phase-commit at textbook, with the bug commit-on-majority planted" tests="4" skipped="0" errors="0" failures="2" time="0.001" file="models/two-phase-commit/src/lib.rs">
        <properties>
            <property name="command" value="proofmark check two-phase-commit --bound textbook --mutant commit-on-majority --engine stateright --threads 2 --timeout 60s"/>
            <property name="purpose" value="The count that TLC publishes for this specification."/>
            <property name="constant.participants" value="3"/>
            <property name="distinct" value="288"/>
            <property name="generated" value="1146"/>
            <property name="depth" value="11"/>
        </properties>
        <testcase name="AC1 agreement" classname="two-phase-commit at textbook, with the bug commit-on-majority planted" time="0.000">
            <failure message="AC1 agreement (always): violated" type="violated">AC1 agreement (always): violated
Counterexample to “AC1 agreement”: 4 steps
participant 0 aborted and the decision is commit
  0. Initial state
       decision = none
       outcome = &lt;&lt;working, working, working&gt;&gt;
       prepared = {}
  1. participant 1 votes yes
       outcome[1]: working → prepared
       prepared: {} → {1}
  2. the coordinator resends its question
       no change
  3. the coordinator decides to commit
       decision: none → commit
  4. participant 0 aborts on its own
       outcome[0]: working → aborted
Stated in: models/two-phase-commit/src/lib.rs:227
Reproduce: proofmark check two-phase-commit --bound textbook --mutant commit-on-majority --engine stateright --threads 2 --timeout 60s
Replay: proofmark replay two-phase-commit-0f3a
</failure>
        </testcase>
        <testcase name="AC2 stability" classname="two-phase-commit at textbook, with the bug commit-on-majority planted" time="0.000">
            <failure message="AC2 stability (step): unknown" type="incomplete">AC2 stability (step): unknown
the stateright engine does not check “AC2 stability”</failure>
        </testcase>
        <testcase name="explored exhaustively" classname="two-phase-commit at textbook, with the bug commit-on-majority planted" time="0.001"/>
        <testcase name="not vacuous" classname="two-phase-commit at textbook, with the bug commit-on-majority planted" time="0.000"/>
    </testsuite>
    <testsuite name="naive-lock at ci" tests="4" skipped="0" errors="0" failures="0" time="0.000">
        <properties>
            <property name="command" value="proofmark check naive-lock --bound ci --threads 2 --timeout 60s"/>
            <property name="purpose" value="Two sessions are enough to starve one."/>
            <property name="distinct" value="8"/>
            <property name="generated" value="22"/>
            <property name="depth" value="4"/>
        </properties>
        <testcase name="mutual exclusion" classname="naive-lock at ci" time="0.000"/>
        <testcase name="no starvation" classname="naive-lock at ci" time="0.000">
            <system-out>Expected failure at this bound.
Counterexample to “no starvation” (expected): 3 steps
  0. Initial state
       holder = none
       waiting = {}
  1. session b asks for the lock
       waiting: {} → {b}
  2. session a takes the lock
       holder: none → a
  3. session a lets go
       holder: a → none
     … back to step 1, for ever
Reproduce: proofmark check naive-lock --bound ci --threads 2 --timeout 60s
Replay: proofmark replay naive-lock-77b1
</system-out>
        </testcase>
        <testcase name="explored exhaustively" classname="naive-lock at ci" time="0.000"/>
        <testcase name="not vacuous" classname="naive-lock at ci" time="0.000">
            <system-out>6 steps leave the model&apos;s boundary; nothing beyond it was checked</system-out>
        </testcase>
    </testsuite>
    <testsuite name="paxos at deep" tests="4" skipped="0" errors="0" failures="2" time="60.000">
        <properties>
            <property name="command" value="proofmark check paxos --bound deep --symmetry --threads 2 --timeout 60s"/>
            <property name="purpose" value="Five acceptors, three ballots."/>
            <property name="distinct" value="211000000"/>
            <property name="generated" value="1800000000"/>
            <property name="depth" value="23"/>
        </properties>
        <testcase name="only one value is chosen" classname="paxos at deep" time="0.000">
            <failure message="only one value is chosen (always): unknown" type="incomplete">only one value is chosen (always): unknown
the time limit of 60s was reached</failure>
        </testcase>
        <testcase name="can choose" classname="paxos at deep" time="0.000"/>
        <testcase name="explored exhaustively" classname="paxos at deep" time="60.000">
            <failure message="incomplete: the time limit of 60s was reached" type="incomplete">incomplete: the time limit of 60s was reached</failure>
        </testcase>
        <testcase name="not vacuous" classname="paxos at deep" time="0.000"/>
    </testsuite>
    <testsuite name="voting at ci" tests="3" skipped="0" errors="0" failures="2" time="0.000">
        <properties>
            <property name="command" value="proofmark check voting --bound ci --threads 2 --timeout 60s"/>
            <property name="distinct" value="34"/>
            <property name="generated" value="94"/>
            <property name="depth" value="7"/>
        </properties>
        <testcase name="can choose" classname="voting at ci" time="0.000">
            <failure message="can choose (can): unmet" type="vacuous">can choose (can): unmet</failure>
        </testcase>
        <testcase name="explored exhaustively" classname="voting at ci" time="0.000"/>
        <testcase name="not vacuous" classname="voting at ci" time="0.000">
            <failure message="vacuous: no state satisfies `can choose`; the action `Choose` never fired" type="vacuous">vacuous: no state satisfies `can choose`; the action `Choose` never fired</failure>
        </testcase>
    </testsuite>
    <testsuite name="mine at ci" tests="3" skipped="0" errors="0" failures="1" time="0.000">
        <properties>
            <property name="command" value="proofmark check mine --bound ci --threads 2 --timeout 60s"/>
            <property name="purpose" value="The model as it is."/>
            <property name="distinct" value="34"/>
            <property name="generated" value="94"/>
            <property name="depth" value="7"/>
        </properties>
        <testcase name="decides" classname="mine at ci" time="0.000">
            <failure message="decides (eventually): violated" type="violated">decides (eventually): violated
Counterexample to “decides”: 1 step
  0. Initial state
       TwoPhaseState {
           tm_state: Init,
           msgs: {},
       }
  1. RmPrepare(0)
       msgs: {} → {Prepared { rm: 0 }}
     … stays in this state for ever
Reproduce: proofmark check mine --bound ci --threads 2 --timeout 60s
Replay: proofmark replay mine-a1
</failure>
        </testcase>
        <testcase name="explored exhaustively" classname="mine at ci" time="0.000"/>
        <testcase name="not vacuous" classname="mine at ci" time="0.000"/>
    </testsuite>
    <testsuite name="code of two-phase-commit" tests="4" skipped="0" errors="0" failures="4" time="60.960">
        <testcase name="L1" classname="links of two-phase-commit" time="0.360">
            <failure message="incomplete: a limit was reached" type="incomplete">incomplete: a limit was reached</failure>
        </testcase>
        <testcase name="L2" classname="links of two-phase-commit" time="1.560">
            <failure message="diverges: the code takes a step that the model does not allow, at seed 12: “tm_state”" type="diverges">diverges: the code takes a step that the model does not allow, at seed 12: “tm_state”
two-phase-commit diverges in trace validation, at seed 12
Property: the model allows every event
Difference: tm_state
Steps: 5 events
Model allows:
  In 0.1.0, if nothing happened
    tm_state = init
    tm_prepared = {0}
    Outcome { transaction: 0.1.0, decision: Commit } to 1 is not sent there
  Or if the coordinator counts the yes of participant 2
    tm_state = init
    tm_prepared = {0, 2}
Code does:
  Node 0 receives from 3: Yes { transaction: 0.1.0, reads: [] }
    tm_state = committed
    tm_prepared = {0, 1, 2}
Reproduce: proofmark conform two-phase-commit --link trace-validation --seed 12
Replay: proofmark replay two-phase-commit.cluster-b61fc7e02d
Keep as a test: proofmark pin two-phase-commit.cluster-b61fc7e02d
</failure>
        </testcase>
        <testcase name="L3" classname="links of two-phase-commit" time="23.040">
            <failure message="diverges: the code cannot take a step of the model: “TMCrash”" type="diverges">diverges: the code cannot take a step of the model: “TMCrash”
two-phase-commit diverges in model-driven tests, at a step of the model
Property: the code can do what the model can
Missing step: TMCrash
Model requires:
  The coordinator crashes
  It is enabled in [rm_state |-&gt; &lt;&lt;prepared, working&gt;&gt;, tm_state |-&gt; init]
Code does:
  No event of the code does this, from 4 states that stand for it
Reproduce: proofmark conform two-phase-commit --link model-driven-tests
</failure>
        </testcase>
        <testcase name="L5" classname="links of two-phase-commit" time="36.000">
            <failure message="violated: “the history is linearizable” fails at seed 28" type="violated">violated: “the history is linearizable” fails at seed 28
two-phase-commit fails in client histories, at seed 28
Property: the history is linearizable
Steps: 50 events
Client history:
  No order of the operations explains the answers: at the start, Request { ticket: 0, work: {1: [Get(&quot;a&quot;)]} }, answered Reply { ticket: 0, committed: Some({1: [Some(&quot;1&quot;)]}) } is impossible
Last event of the code:
  Node 0 receives from 2: Yes { transaction: 0.2.1, reads: [Some(&quot;0&quot;)] }
Reproduce: proofmark conform two-phase-commit --link client-histories --seed 28
Replay: proofmark replay two-phase-commit.cluster-3cb23cbe6d
Keep as a test: proofmark pin two-phase-commit.cluster-3cb23cbe6d
</failure>
        </testcase>
    </testsuite>
    <testsuite name="code of lock-table" tests="1" skipped="0" errors="0" failures="1" time="4.200">
        <testcase name="L6" classname="links of lock-table" time="4.200">
            <failure message="diverges: “no thread blocks for ever” fails in the case cancel; the case upgrade is incomplete: it had not ended after 3m" type="diverges">diverges: “no thread blocks for ever” fails in the case cancel; the case upgrade is incomplete: it had not ended after 3m
lock-table diverges in interleavings, in the case cancel
Where: the case cancel
Property:
  No thread blocks for ever
Counterexample:
  Interleaving 17, by shuttle
    deadlock; threads = [(Id(0), Blocked(Location(None))), (Id(1), Terminated)]
Reproduce: proofmark conform lock-table --link interleavings
</failure>
        </testcase>
    </testsuite>
    <testsuite name="code of lock-service" tests="1" skipped="0" errors="0" failures="1" time="2.400">
        <testcase name="L2" classname="links of lock-service" time="2.400">
            <failure message="vacuous: action never witnessed: Expire; fault never injected: torn write" type="vacuous">vacuous: action never witnessed: Expire; fault never injected: torn write</failure>
        </testcase>
    </testsuite>
    <testsuite name="code of two-phase-commit, with the bug vote-before-sync planted" tests="1" skipped="0" errors="0" failures="1" time="0.120">
        <testcase name="L1" classname="links of two-phase-commit, with the bug vote-before-sync planted" time="0.120">
            <failure message="diverges: the code takes a step that the model does not allow, at ci: “refines two-phase-commit”" type="diverges">diverges: the code takes a step that the model does not allow, at ci: “refines two-phase-commit”
two-phase-commit with vote-before-sync planted diverges in refinement, at ci
Property: refines two-phase-commit
Steps: 3 events
Model allows:
  The next state differs from the specification&apos;s
    rm_state[0] = prepared
Code does:
  Node 1 crashes
    rm_state[0] = working
Reproduce: proofmark conform two-phase-commit --link refinement --mutant vote-before-sync
Replay: proofmark replay two-phase-commit.cluster-cb5cd7230e
Keep as a test: proofmark pin two-phase-commit.cluster-cb5cd7230e
</failure>
        </testcase>
    </testsuite>
    <testsuite name="mutants" tests="19" skipped="0" errors="0" failures="7" time="1.418">
        <testcase name="commit-on-majority" classname="mutants of two-phase-commit, link model" time="0.002"/>
        <testcase name="decide-twice" classname="mutants of two-phase-commit, link model" time="0.002">
            <failure message="wrong evidence: expected “AC1 agreement” to fail; “AC2 stability” failed" type="wrong evidence">wrong evidence: expected “AC1 agreement” to fail; “AC2 stability” failed
A decision is final.
Reproduce: proofmark check two-phase-commit --bound ci --mutant decide-twice
</failure>
        </testcase>
        <testcase name="forget-vote" classname="mutants of two-phase-commit, link model" time="0.002">
            <failure message="survived: expected “AC1 agreement” to fail" type="survived">survived: expected “AC1 agreement” to fail
What a crash forgets was never promised.
Reproduce: proofmark check two-phase-commit --bound ci --mutant forget-vote
</failure>
        </testcase>
        <testcase name="drop-guard-undecided" classname="mutants of two-phase-commit, link model" time="0.002">
            <failure message="incomplete: expected “AC1 agreement” to fail" type="incomplete">incomplete: expected “AC1 agreement” to fail
A guard that is dropped must be missed.
Reproduce: proofmark check two-phase-commit --bound ci --mutant drop-guard-undecided
</failure>
        </testcase>
        <testcase name="prepared-in-memory" classname="mutants of two-phase-commit, link L1" time="0.094"/>
        <testcase name="number-wraps" classname="mutants of two-phase-commit, link L1" time="0.094">
            <system-out>This check is expected to miss the mutant.</system-out>
        </testcase>
        <testcase name="prepared-in-memory" classname="mutants of two-phase-commit, link L2" time="0.094"/>
        <testcase name="prepared-in-memory" classname="mutants of two-phase-commit, link L3" time="0.094"/>
        <testcase name="prepared-in-memory" classname="mutants of two-phase-commit, link L5" time="0.094"/>
        <testcase name="number-wraps" classname="mutants of two-phase-commit, link L2" time="0.094"/>
        <testcase name="number-wraps" classname="mutants of two-phase-commit, link L3" time="0.094">
            <system-out>This check is expected to miss the mutant.</system-out>
        </testcase>
        <testcase name="number-wraps" classname="mutants of two-phase-commit, link L5" time="0.094">
            <system-out>This check is expected to miss the mutant.</system-out>
        </testcase>
        <testcase name="tightened-open-to-count" classname="mutants of two-phase-commit, link L2" time="0.094"/>
        <testcase name="forgets-to-wake" classname="mutants of lock-table, link L6" time="0.094"/>
        <testcase name="tightened-open-to-count" classname="mutants of two-phase-commit, link L3" time="0.094"/>
        <testcase name="rollback-leaves-locks" classname="mutants of two-phase-commit, link L1" time="0.094">
            <failure message="survived: expected refinement to report “locks are held by the undecided”" type="survived">survived: expected refinement to report “locks are held by the undecided”
What was voted for survives a crash.
Reproduce: proofmark conform two-phase-commit --link refinement --mutant rollback-leaves-locks
</failure>
        </testcase>
        <testcase name="rollback-leaves-locks" classname="mutants of two-phase-commit, link L2" time="0.094">
            <failure message="wrong evidence: expected trace validation to report “rm_state”; reported “sent”" type="wrong evidence">wrong evidence: expected trace validation to report “rm_state”; reported “sent”
What was voted for survives a crash.
Reproduce: proofmark conform two-phase-commit --link trace-validation --mutant rollback-leaves-locks
</failure>
        </testcase>
        <testcase name="rollback-leaves-locks" classname="mutants of two-phase-commit, link L3" time="0.094">
            <failure message="wrong evidence: expected model-driven tests to miss it; reported “RMRestart”" type="wrong evidence">wrong evidence: expected model-driven tests to miss it; reported “RMRestart”
What was voted for survives a crash.
Reproduce: proofmark conform two-phase-commit --link model-driven-tests --mutant rollback-leaves-locks
</failure>
        </testcase>
        <testcase name="decision-lost-at-recovery" classname="mutants of two-phase-commit, link L5" time="0.094">
            <failure message="incomplete: expected client histories to report “the history is linearizable”" type="incomplete">incomplete: expected client histories to report “the history is linearizable”
What was voted for survives a crash.
Reproduce: proofmark conform two-phase-commit --link client-histories --mutant decision-lost-at-recovery
</failure>
        </testcase>
    </testsuite>
</testsuites>
