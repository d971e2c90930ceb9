--------------------------- MODULE TwoPhaseCommit ---------------------------
(* Two-phase commit for TLC, after Gray and Lamport, "Consensus on          *)
(* Transaction Commit" (TODS 2006), section 3.                              *)
(*                                                                          *)
(* It has the states, steps and invariants of our `two-phase-commit`        *)
(* without crashes. It omits the reachability properties, and "log forgets  *)
(* safely", which concerns crashes only.                                    *)
EXTENDS Naturals

CONSTANT N
Participants == 1..N

VARIABLES
    phase,      \* The phase of each participant.
    decision,   \* The coordinator's decision.
    counted,    \* Participants whose votes the coordinator has received.
    voted,      \* Participants that have sent a yes vote.
    announced   \* Decisions that the coordinator has sent.

Init ==
    /\ phase = [p \in Participants |-> "working"]
    /\ decision = "open"
    /\ counted = {}
    /\ voted = {}
    /\ announced = {}

CountVote(p) ==
    /\ decision = "open"
    /\ p \in voted
    /\ counted' = counted \cup {p}
    /\ UNCHANGED <<phase, decision, voted, announced>>

Decide(outcome) ==
    /\ decision = "open"
    /\ outcome = "committed" => counted = Participants
    /\ decision' = outcome
    /\ announced' = announced \cup {outcome}
    /\ UNCHANGED <<phase, counted, voted>>

VoteYes(p) ==
    /\ phase[p] = "working"
    /\ phase' = [phase EXCEPT ![p] = "prepared"]
    /\ voted' = voted \cup {p}
    /\ UNCHANGED <<decision, counted, announced>>

VoteNo(p) ==
    /\ phase[p] = "working"
    /\ phase' = [phase EXCEPT ![p] = "aborted"]
    /\ UNCHANGED <<decision, counted, voted, announced>>

Learn(p) ==
    /\ \E outcome \in announced : phase' = [phase EXCEPT ![p] = outcome]
    /\ UNCHANGED <<decision, counted, voted, announced>>

Next ==
    \/ Decide("committed")
    \/ Decide("aborted")
    \/ \E p \in Participants : CountVote(p) \/ VoteYes(p) \/ VoteNo(p) \/ Learn(p)

Some(value) == \E p \in Participants : phase[p] = value

Agreement == ~(Some("committed") /\ Some("aborted"))
CommitValidity == (decision = "committed" \/ Some("committed")) => voted = Participants
AbortValidity == decision = "aborted" \/ \A p \in voted : phase[p] # "aborted"
MessagesMatchDecision == \A outcome \in announced : outcome = decision
=============================================================================
