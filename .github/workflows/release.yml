# docs/releasing.md describes the variables that enable the registries. PyPI and npm trust this file by its name.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions: {}

defaults:
  run:
    shell: bash

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Compare the tag with the version
        run: |
          version=$(sed -n 's/^project(sluice VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but CMakeLists.txt has version $version"
            exit 1
          fi
      - name: Report that PyPI is skipped
        if: vars.PUBLISH_PYPI != 'true'
        run: echo "::notice::Skipping PyPI, because the repository variable PUBLISH_PYPI is not true; see docs/releasing.md"
      - name: Report that npm is skipped
        if: vars.PUBLISH_NPM != 'true'
        run: echo "::notice::Skipping npm, because the repository variable PUBLISH_NPM is not true; see docs/releasing.md"
      - name: Report that the container registry is skipped
        if: vars.CONTAINER_REGISTRY == ''
        run: echo "::notice::Skipping the container registry, because the repository variable CONTAINER_REGISTRY is not set; see docs/releasing.md"

  test:
    needs: check
    permissions:
      contents: read
    uses: ./.github/workflows/test.yml

  packages:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    permissions:
      contents: read
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: make packages
      # Before the dependencies of the tests are installed, so that they cannot affect what is published.
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist/
          if-no-files-found: error
          compression-level: 0
      - run: tools/bootstrap node
      - run: source .deps/toolchain.sh && .deps/venv/bin/pytest tests/packaging/release_test.py --packages=dist
      - run: source .deps/toolchain.sh && .deps/venv/bin/pytest tests/packaging/npm_test.py --packages=dist

  # The x86-64 packages have another compiler and newer libraries than the build of the job `test`.
  test-dist:
    needs: packages
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - run: make test-dist

  arm64:
    needs: packages
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 15
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - run: pip install --no-index dist/sluice-*_aarch64.whl
      - run: pip install --constraint tools/deps/python/requirements.txt google-cloud-pubsub google-cloud-tasks
      - name: Deliver a message and dispatch a task
        shell: python
        run: |
          import subprocess
          import sys

          import sluice

          with sluice.running("--topics", "orders:worker", "--queues", "mail", data_dir="sluice-data"):
              subprocess.run([sys.executable, "tests/packaging/official_clients.py", "local"], check=True)

  # The publishing jobs are independent of each other, and run no code from the repository.
  # Their environment needs no setup: GitHub creates it on first use, without protection rules.
  github:
    needs: [test, test-dist, arm64]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - run: sha256sum --check --strict SHA256SUMS
        working-directory: dist
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --title "Sluice ${GITHUB_REF_NAME#v}" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."

  pypi:
    if: vars.PUBLISH_PYPI == 'true'
    needs: [test, test-dist, arm64]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - run: mkdir wheels && cp dist/*.whl wheels
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: wheels
          skip-existing: true

  npm:
    if: vars.PUBLISH_NPM == 'true'
    needs: [test, test-dist, arm64]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          check-latest: true
      - name: Publish the platform packages, then the package that depends on them
        run: |
          version=${GITHUB_REF_NAME#v}
          for name in sluice-linux-x64 sluice-linux-arm64 sluice; do
            file=./dist/$name-$version.tgz
            # A re-run skips a package only if the registry has this very file.
            published=$(npm view "$name@$version" dist.integrity 2>/dev/null || true)
            if [ "$published" != "sha512-$(openssl dgst -sha512 -binary "$file" | base64 -w0)" ]; then
              npm publish --access public "$file"
            fi
          done

  image:
    if: vars.CONTAINER_REGISTRY != ''
    needs: [test, test-dist, arm64]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - name: Push both architectures
        env:
          REGISTRY: ${{ vars.CONTAINER_REGISTRY }}
          TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          mkdir image
          tar -xf "dist/sluice-$version-image.tar" -C image
          skopeo login --username "$GITHUB_ACTOR" --password-stdin "$REGISTRY" <<<"$TOKEN"
          for tag in "$version" latest; do
            skopeo copy --all --preserve-digests "oci:image:$tag" "docker://$REGISTRY/${GITHUB_REPOSITORY,,}:$tag"
          done
