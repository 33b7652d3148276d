arguments-of-kubectl:
  scenario: the arguments of kubectl set image are refused with what to keep of them
  source: https://github.com/kodermax/kubectl-aws-eks/issues/33
  with:
    prometheus: "{{store}}"
    image: deployment/web web=registry.example/web:2
  rules: [invalid-image]
  shows: ["`web=registry.example/web:2`"]
branch-and-a-variable-as-tags:
  scenario: a list of tags whose second is a variable of the shell is refused with the expression for it
  source: https://github.com/RafikFarhad/push-to-gcr-github-action/issues/29
  with:
    prometheus: "{{store}}"
    image: ghcr.io/acme/web:main, $GITHUB_SHA
  rules: [invalid-image]
  shows: [github.sha]
branch-as-tag:
  scenario: a branch with a slash is no tag, and is refused with the one that was pushed
  source: https://github.com/elgohr/Publish-Docker-Github-Action/issues/22
  with:
    image: ghcr.io/acme/web:feature/cart
  rules: [invalid-image]
  shows: [feature/cart, feature-cart]
builds-of-skaffold:
  scenario: what skaffold build prints is refused with how to take the image out of it
  source: https://github.com/GoogleContainerTools/skaffold/issues/1153
  with:
    prometheus: "{{store}}"
    image: '{"builds":[{"imageName":"web","tag":"ghcr.io/acme/web:2"}]}'
    metrics: |
      - preset: auto
  rules: [invalid-image]
  shows: [JSON]
digest-alone:
  scenario: the digest that docker/build-push-action prints is no image by itself
  source: https://github.com/docker/build-push-action#outputs
  with:
    prometheus: "{{store}}"
    image: sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
  rules: [invalid-image]
digest-of-a-build-that-was-not-pushed:
  scenario: a digest is empty when the image was built and not pushed
  source: https://github.com/docker/build-push-action/issues/1009
  with:
    image: ghcr.io/acme/web@
  rules: [invalid-image]
  shows: [digest]
id-of-a-local-image:
  scenario: the ID of an image on the runner is no image that a cluster can pull
  source: https://github.com/buildpacks/pack/issues/410
  with:
    image: "3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e3f9a1c7e"
  rules: [invalid-image]
image-as-kustomize-edit-takes-it:
  scenario: the old repository before the equals sign, as kustomize edit takes it, is told that a container stands there
  source: https://github.com/redhat-data-and-ai/template-ui/pull/157
  with:
    prometheus: "{{store}}"
    image: "ghcr.io/acme/web=ghcr.io/acme/web:2"
    metrics: |
      - preset: auto
  rules: [invalid-image]
  shows: [container]
image-lost-to-a-secret:
  scenario: an image that came out empty is missed, with what empties it
  source: https://github.com/docker/metadata-action/issues/214
  with:
    prometheus: "{{store}}"
    image: ""
  rules: [missing-input]
  shows: ["`image`", secret]
images-of-azure:
  scenario: the input of another action names the one that it is here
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
  scenario: of two tags one came out empty, and latest is not released in its place
  source: https://github.com/MicrosoftDocs/mslearn-aks-deployment-pipeline-github-actions/issues/7
  with:
    prometheus: "{{store}}"
    image: "ghcr.io/acme/web:latest,ghcr.io/acme/web:"
  rules: [invalid-image]
list-as-text:
  scenario: the word that GitHub makes of a list is no image
  source: https://github.com/docker/metadata-action/issues/140
  with:
    prometheus: "{{store}}"
    image: Array
  rules: [invalid-image]
  shows: [toJSON]
owner-and-name-came-out-empty:
  scenario: an image whose owner and name came out empty is refused with the cause
  source: https://github.com/cloudposse/github-action-docker-build-push/issues/77
  with:
    image: ghcr.io//:sha-8cc8e90
  rules: [invalid-image]
plus-in-the-tag:
  scenario: a version with a plus is no tag, and is refused with the sign
  source: https://github.com/vllm-project/production-stack/issues/163
  with:
    image: ghcr.io/acme/web:0.0.11.dev4+ge10ec06
  rules: [invalid-image]
  shows: ["+"]
ref-as-tag:
  scenario: the ref of a tag is no tag, and is refused with the tag that is in it
  source: https://github.com/chaintope/tapyrus-core/issues/36
  with:
    image: ghcr.io/acme/web:refs/tags/v1.5.1
  rules: [invalid-image]
  shows: ["`v1.5.1`"]
ref-of-a-pull-request-as-tag:
  scenario: the name of the ref of a pull request is no tag, and the slash is named
  source: https://github.com/google-gemini/gemini-cli/pull/9941
  with:
    prometheus: "{{store}}"
    image: acme/web:412/merge
    metrics: |
      - preset: auto
  rules: [invalid-image]
  shows: [tag, /]
references-of-ko-for-each-platform:
  scenario: several digests of one image, as ko lists them for its platforms, are refused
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
  scenario: an image that was copied from a log has the stars of a secret, and is told so
  source: https://github.com/kodermax/kubectl-aws-eks/issues/33
  with:
    image: "***.dkr.ecr.***.amazonaws.com/web:2"
  rules: [invalid-image]
  shows: ["***"]
registry-lost-to-a-secret:
  scenario: an image whose registry came out empty is refused with the cause
  source: https://github.com/mem9-ai/drive9/pull/697
  with:
    prometheus: "{{store}}"
    image: /acme/web:1.4.2
  rules: [invalid-image]
  shows: ["`/`"]
shell-cuts-the-ref:
  scenario: a tag that a shell cuts out of the ref is told what GitHub has for it
  source: workflows that build with docker in a run step
  with:
    image: ghcr.io/${GITHUB_REPOSITORY}:${GITHUB_REF#refs/tags/}
  rules: [invalid-image]
  shows: [github.repository]
  hides: [env.GITHUB_]
shell-in-a-tag:
  scenario: a tag that a shell should have made is told where it can
  source: https://github.com/Azure/k8s-deploy/issues/322
  with:
    image: $ACR_URL/$DEPLOYMENT_NAME:${GITHUB_SHA:0:5}-$(date +%Y-%m-%d)
  rules: [invalid-image]
slash-before-the-tag:
  scenario: a slash before the tag is refused where it stands
  source: https://github.com/VaultVulp/gp-docker-action/issues/23
  with:
    image: ghcr.io/acme/web/:2
  rules: [invalid-image]
  shows: ["ghcr.io/acme/web:2"]
tag-before-an-empty-digest:
  scenario: a tag before a digest that came out empty is refused
  source: https://github.com/docker/build-push-action/issues/906
  with:
    prometheus: "{{store}}"
    image: "ghcr.io/acme/web:2@"
    metrics: |
      - preset: auto
  rules: [invalid-image]
  shows: [digest]
tag-in-the-quotes-of-jq:
  scenario: a tag that jq has left in quotes is refused, and shown with them
  source: https://github.com/Sage-Bionetworks/Genie/pull/584
  with:
    prometheus: "{{store}}"
    image: ghcr.io/acme/web:"v16.4.0"
  rules: [invalid-image]
  shows: ['web:"v16.4.0"']
tag-with-a-hyphen-first:
  scenario: a tag that begins with a hyphen has lost what stood before it
  source: https://github.com/Bitsea/Occtet-Curator/issues/64
  with:
    image: ghcr.io/acme/web:-02e9f5e
  rules: [invalid-image]
  shows: ["-02e9f5e"]
title-as-tag:
  scenario: the title of a release is no tag, and is refused with the tag to take
  source: https://github.com/camunda/zeebe-chaos/issues/199
  with:
    image: ghcr.io/acme/web:Web v0.4.0
  rules: [invalid-image]
  shows: [github.ref_name]
variable-of-azure-pipelines:
  scenario: a variable of Azure Pipelines as the tag is told how a workflow writes it
  source: https://github.com/microsoft/azure-pipelines-tasks/pull/10643
  with:
    image: "ghcr.io/acme/web:$(Build.BuildID)"
  rules: [invalid-image]
  shows: ["${{"]
whole-image-as-the-tag:
  scenario: a whole image in the place of the tag is refused with that image alone
  source: https://github.com/nipreps/fmripost-aroma/issues/53
  with:
    image: acme/web:ghcr.io/acme/web:2
  rules: [invalid-image]
  shows: ["`ghcr.io/acme/web:2`"]
