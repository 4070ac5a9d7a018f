name: Prepare the container
description: What the Makefile needs in a Debian container and tools/bootstrap does not install

runs:
  using: composite
  steps:
    # The workspace belongs to the runner's user, and the container runs as root.
    - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash
    # With it, tools/bootstrap installs the compilers and runtimes, since Debian's are too old.
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
        generate-run-shell: false
        post-cleanup: none
