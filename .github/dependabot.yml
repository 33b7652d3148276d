version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # dist/ is committed: one pull request for all means one rebuild.
    groups:
      npm:
        patterns: ["*"]
    # docs/decisions/build-and-tests.md says why these two stay behind.
    ignore:
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]
      - dependency-name: undici
        update-types: ["version-update:semver-major"]
    commit-message:
      prefix: build
      include: scope
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]
    commit-message:
      prefix: ci
      include: scope
  - package-ecosystem: docker
    directory: /
    schedule:
      interval: weekly
    # The image's Node.js follows `engines` in package.json.
    ignore:
      - dependency-name: node
    commit-message:
      prefix: build
      include: scope
