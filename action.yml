name: proofmark
description: Checks the models and code of a crate whose main function calls proofmark_harness::cli::main

inputs:
  arguments:
    description: The command (verify, check, conform or mutants) and its options, split at white space without quoting
    default: verify
  working-directory:
    description: The directory of the crate or workspace
    default: .
  package:
    description: The package to run, if the workspace has several
    default: ""
  cargo-profile:
    description: The profile of the build
    default: release
  artifact-name:
    description: The name of the uploaded report, which must be unique in a run of the workflow
    default: proofmark-report

outputs:
  report:
    description: The directory with index.html, junit.xml and, in counterexamples/, the file of each failure for replay
    value: ${{ steps.run.outputs.report }}

# Inputs reach the script only through the environment, so no shell interprets them.
runs:
  using: composite
  steps:
    - name: Compute the key of the cache
      id: prepare
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        INPUT_PACKAGE: ${{ inputs.package }}
        INPUT_CARGO_PROFILE: ${{ inputs.cargo-profile }}
      run: bash "$GITHUB_ACTION_PATH/.ci/action" prepare
    - name: Restore the build
      id: restore
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ steps.prepare.outputs.paths }}
        key: ${{ steps.prepare.outputs.key }}
        restore-keys: ${{ steps.prepare.outputs.key-prefix }}
    - name: Build
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        INPUT_PACKAGE: ${{ inputs.package }}
        INPUT_CARGO_PROFILE: ${{ inputs.cargo-profile }}
      run: bash "$GITHUB_ACTION_PATH/.ci/action" build
    # This comes before the check, so that a run which finds a violation saves its build too.
    - name: Save the build
      if: steps.restore.outputs.cache-hit != 'true'
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ steps.prepare.outputs.paths }}
        key: ${{ steps.prepare.outputs.key }}
    - name: Check
      id: run
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        INPUT_PACKAGE: ${{ inputs.package }}
        INPUT_CARGO_PROFILE: ${{ inputs.cargo-profile }}
        INPUT_ARGUMENTS: ${{ inputs.arguments }}
      run: bash "$GITHUB_ACTION_PATH/.ci/action" run
    - name: Upload the report
      if: always() && steps.run.outputs.report != ''
      uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
      with:
        name: ${{ inputs.artifact-name }}
        path: ${{ steps.run.outputs.report }}
        if-no-files-found: ignore
