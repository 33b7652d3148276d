arguments-of-kubectl:
  scenario: "`kubectl set image` arguments in `image` are rejected, and the error shows the form"
  source: https://github.com/kodermax/kubectl-aws-eks/issues/33
  with:
    prometheus: "{{store}}"
    image: deployment/web web=registry.example/web:2
  rules: [invalid-image]
  shows: ["`container=image`"]
branch-and-a-variable-as-tags:
  scenario: a tag list that includes `$GITHUB_SHA` is rejected, and the error suggests `github.sha`
  source: https://github.com/RafikFarhad/push-to-gcr-github-action/issues/29
  with:
    prometheus: "{{store}}"
    image: ghcr.io/acme/web:main, $GITHUB_SHA
  rules: [invalid-image]
  shows: [github.sha]
branch-as-tag:
  scenario: a branch name with a slash as the image tag is rejected
  source: https://github.com/elgohr/Publish-Docker-Github-Action/issues/22
  with:
    image: ghcr.io/acme/web:feature/cart
  rules: [invalid-image]
  shows: [feature/cart]
builds-of-skaffold:
  scenario: the JSON output of `skaffold build` as `image` is rejected
  source: https://github.com/GoogleContainerTools/skaffold/issues/1153
  with:
    prometheus: "{{store}}"
    image: '{"builds":[{"imageName":"web","tag":"ghcr.io/acme/web:2"}]}'
    metrics: |
      - preset: auto
  rules: [invalid-type]
  shows: [JSON]
digest-alone:
  scenario: a digest from docker/build-push-action without a repository is rejected
  source: https://github.com/docker/build-push-action#outputs
  with:
    prometheus: "{{store}}"
    image: sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
  rules: [invalid-image]
digest-of-a-build-that-was-not-pushed:
  scenario: an image with an empty digest, from a build that did not push, is rejected
  source: https://github.com/docker/build-push-action/issues/1009
  with:
    image: ghcr.io/acme/web@
  rules: [invalid-image]
  shows: [digest]
id-of-a-local-image:
  scenario: a local image ID is rejected, because a cluster cannot pull it
  source: https://github.com/buildpacks/pack/issues/410
  with:
    image: "3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e"
  rules: [invalid-image]
image-as-kustomize-edit-takes-it:
  scenario: "`old-image=new-image` in Kustomize syntax is rejected, because the part before `=` must be a container name"
  source: https://github.com/redhat-data-and-ai/template-ui/pull/157
  with:
    prometheus: "{{store}}"
    image: "ghcr.io/acme/web=ghcr.io/acme/web:2"
    metrics: |
      - preset: auto
  rules: [invalid-image]
  shows: [container]
image-lost-to-a-secret:
  scenario: an empty `image` is rejected, with a hint that GitHub drops job outputs that contain a secret
  source: https://github.com/docker/metadata-action/issues/214
  with:
    prometheus: "{{store}}"
    image: ""
  rules: [missing-input]
  shows: ["`image`", secret]
images-of-azure:
  scenario: the input `images` from Azure/k8s-deploy is rejected, and the error suggests `image`
  source: https://github.com/Azure/k8s-deploy/issues/23
  with:
    image: ""
    images: ghcr.io/acme/web:2
  env:
    GITHUB_ACTION_REPOSITORY: acme/canary-rollout
    GITHUB_WORKFLOW_REF: acme/checkout/.github/workflows/release.yml@refs/heads/main
  files:
    .github/workflows/release.yml: |
      jobs:
        release:
          steps:
            - uses: acme/canary-rollout@v1
              with: { images: "ghcr.io/acme/web:2" }
  rules: [missing-input, unknown-input]
  shows: ["`image`"]
latest-beside-an-empty-tag:
  scenario: a list of `latest` and an empty tag is rejected instead of releasing `latest`
  source: https://github.com/MicrosoftDocs/mslearn-aks-deployment-pipeline-github-actions/issues/7
  with:
    prometheus: "{{store}}"
    image: "ghcr.io/acme/web:latest,ghcr.io/acme/web:"
  rules: [invalid-image]
list-as-text:
  scenario: "`image: Array`, which is how GitHub renders a list, is rejected, and the error suggests `join`"
  source: https://github.com/docker/metadata-action/issues/140
  with:
    prometheus: "{{store}}"
    image: Array
  rules: [invalid-type]
  shows: [join(]
owner-and-name-came-out-empty:
  scenario: an image with an empty owner and repository name is rejected
  source: https://github.com/cloudposse/github-action-docker-build-push/issues/77
  with:
    image: ghcr.io//:sha-8cc8e90
  rules: [invalid-image]
plus-in-the-tag:
  scenario: an image tag that contains `+` is rejected
  source: https://github.com/vllm-project/production-stack/issues/163
  with:
    image: ghcr.io/acme/web:0.0.11.dev4+ge10ec06
  rules: [invalid-image]
  shows: ["+"]
references-of-ko-for-each-platform:
  scenario: several digests of one image, which ko prints for a multi-platform build, are rejected
  source: https://github.com/slsa-framework/slsa-github-generator/pull/2709
  with:
    prometheus: "{{store}}"
    image: |
      ghcr.io/acme/web@sha256:1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a
      ghcr.io/acme/web@sha256:2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b2b
      ghcr.io/acme/web@sha256:3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c3c
  rules: [invalid-image]
  shows: [digest]
registry-as-the-log-shows-it:
  scenario: an image copied from a log, with `***` for a masked secret, is rejected
  source: https://github.com/kodermax/kubectl-aws-eks/issues/33
  with:
    image: "***.dkr.ecr.***.amazonaws.com/web:2"
  rules: [invalid-image]
  shows: ["***"]
registry-lost-to-a-secret:
  scenario: an image with an empty registry before the first `/` is rejected
  source: https://github.com/mem9-ai/drive9/pull/697
  with:
    prometheus: "{{store}}"
    image: /acme/web:1.4.2
  rules: [invalid-image]
  shows: ["`/`"]
shell-cuts-the-ref:
  scenario: shell parameter expansion in `image` is rejected, and the error suggests `github.repository`
  source: workflows that build with docker in a run step
  with:
    image: ghcr.io/${GITHUB_REPOSITORY}:${GITHUB_REF#refs/tags/}
  rules: [invalid-image]
  shows: [github.repository]
  hides: [env.GITHUB_]
shell-in-a-tag:
  scenario: shell command substitution in an image tag is rejected, and the error suggests running it in an earlier step
  source: https://github.com/Azure/k8s-deploy/issues/322
  with:
    image: $ACR_URL/$DEPLOYMENT_NAME:${GITHUB_SHA:0:5}-$(date +%Y-%m-%d)
  rules: [invalid-image]
tag-before-an-empty-digest:
  scenario: an image with a tag and an empty digest is rejected
  source: https://github.com/docker/build-push-action/issues/906
  with:
    prometheus: "{{store}}"
    image: "ghcr.io/acme/web:2@"
    metrics: |
      - preset: auto
  rules: [invalid-image]
  shows: [digest]
tag-in-the-quotes-of-jq:
  scenario: an image tag that jq left in quotes is rejected, and the error shows the quotes
  source: https://github.com/Sage-Bionetworks/Genie/pull/584
  with:
    prometheus: "{{store}}"
    image: ghcr.io/acme/web:"v16.4.0"
  rules: [invalid-image]
  shows: ['web:"v16.4.0"']
tag-with-a-hyphen-first:
  scenario: an image tag that starts with a hyphen is rejected, with a hint about an empty variable
  source: https://github.com/Bitsea/Occtet-Curator/issues/64
  with:
    image: ghcr.io/acme/web:-02e9f5e
  rules: [invalid-image]
  shows: ["-02e9f5e"]
variable-of-azure-pipelines:
  scenario: an Azure Pipelines variable as the image tag is rejected, and the error suggests a workflow expression
  source: https://github.com/microsoft/azure-pipelines-tasks/pull/10643
  with:
    image: "ghcr.io/acme/web:$(Build.BuildID)"
  rules: [invalid-image]
  shows: ["${{"]
