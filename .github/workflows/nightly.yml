name: nightly
on:
  schedule:
    - cron: "41 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: nightly
  cancel-in-progress: false

jobs:
  units:
    name: tests, all cases
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
      - run: npm ci
      - run: FULL=1 npm test
      - run: FULL=1 npm run test:slow
      - run: WALKS=100000 WALK_SEED=$(date +%y%m%d)000000 npx vitest run test/unit/core/rollout/machine/slow/walk.test.ts

  e2e:
    name: e2e, every suite (oldest Kubernetes ${{ matrix.oldest }})
    strategy:
      fail-fast: false
      matrix:
        oldest: [0, 1]
    # The stack unpacks the distribution's packages by name, so the image must not change by itself.
    runs-on: ubuntu-24.04
    timeout-minutes: 360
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
      - run: npm ci
      # sudo looks programs up in its own secure_path, which lacks the Node that was set up above.
      - run: |
          node test/e2e/run.ts --list | awk '{ print "suite:" $1 }' |
            xargs sudo --preserve-env=HOME,CANARY_STACK_OLDEST env "PATH=$PATH" .ci/run full prometheus example page bench
        env:
          CANARY_STACK_OLDEST: ${{ matrix.oldest }}

  real-apps:
    name: e2e, real apps on kind
    # The stack unpacks the distribution's packages by name, so the image must not change by itself.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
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
      - run: npm ci
      - run: test/e2e/real-node/kind.sh "$RUNNER_TEMP/kind.yaml"
      # Root, because missing Debian packages are installed. The runner's default JDK is too old for the Spring app.
      - run: sudo --preserve-env=HOME env "PATH=$JAVA_HOME_25_X64/bin:$PATH" npm run e2e:node -- --kubeconfig "$RUNNER_TEMP/kind.yaml" --registry localhost:5001

  explore:
    name: random releases and planted defects
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
      - run: npm ci
      - run: npm run explore -- --count 5000 --from $(date +%y%m%d)0000
      - if: always()
        run: npm run explore -- --defects
