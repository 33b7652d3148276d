scenario: a tag that a shell cuts out of the ref is told what GitHub has for it
source: workflows that build with docker in a run step
with:
  image: ghcr.io/${GITHUB_REPOSITORY}:${GITHUB_REF#refs/tags/}
  deployment: web
hides: [env.GITHUB_]
ends: rejected invalid-config
shows: [github.repository]
