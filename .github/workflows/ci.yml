name: ci
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # The job `whole` runs these on Linux.
  test:
    name: test on ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
      - run: npm ci
      - run: npm run check
      - run: npm test
      - run: npm run test:slow

  whole:
    name: .ci/run
    # The stack unpacks the distribution's packages by name, so the image must not change by itself.
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27"
          cache: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
          post-cleanup: none
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: ~/.cache/canary-rollout-stack
          key: stack-${{ runner.os }}-${{ hashFiles('test/e2e/stack/build.sh') }}
      # The runner has cgroup v2, so the cases of test/e2e/real-node run on kind.
      - run: test/e2e/real-node/kind.sh "$RUNNER_TEMP/kind.yaml"
      # Root, because the stack lives in a network namespace of its own.
      - run: sudo --preserve-env=HOME,CANARY_E2E_KUBECONFIG,CANARY_E2E_REGISTRY env "PATH=$PATH" .ci/run
        env:
          CANARY_E2E_KUBECONFIG: ${{ runner.temp }}/kind.yaml
          CANARY_E2E_REGISTRY: localhost:5001
