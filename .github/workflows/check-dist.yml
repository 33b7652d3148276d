name: check-dist
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  dist:
    name: dist equals a rebuild
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
      - run: npm ci
      - run: npm run bundle
      - name: compare, new files included
        run: |
          git diff --stat -- dist
          test -z "$(git status --porcelain -- dist)"
      # A pull request of a bot cannot rebuild: whoever merges it takes the bundle from here.
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: dist
          path: dist/
