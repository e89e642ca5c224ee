# Builds the files of a version, and attaches them to this run. It publishes to no registry.
name: Packages

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: actions/setup-python@v5
        with:
          python-version-file: .python-version
      - name: Compare the tag with the version
        run: |
          version=$(node -p 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but package.json has the version $version." >&2
            exit 1
          fi
      - run: npm ci
      - name: Build the tarballs and the wheel
        run: |
          mkdir "$RUNNER_TEMP/packages"
          npm pack --ignore-scripts --loglevel=warn --pack-destination "$RUNNER_TEMP/packages" . ./dist/mandate-tools
          python3 -m pip wheel --no-deps --wheel-dir "$RUNNER_TEMP/packages" ./dist/python
      - uses: actions/upload-artifact@v4
        with:
          name: mandate-${{ github.ref_name }}
          path: ${{ runner.temp }}/packages
          if-no-files-found: error
