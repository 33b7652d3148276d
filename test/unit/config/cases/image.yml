# Tests the `image` input. The results are in image.golden.txt.

map, kubectl and skopeo formats with comments:
  inputs:
    image: |
      # the app, and what serves its files
      app: docker://ghcr.io/acme/checkout:1.4.2 # of this push
      web=ghcr.io/acme/checkout-web:1.4.2 proxy=ghcr.io/acme/proxy:7

several containers with errors:
  inputs:
    image: "app=a:1\nb:2\napp=c:3\nPROXY=d:4\nx=\n"

URL scheme:
  inputs:
    image: "https://ghcr.io/acme/checkout:1"

capitals in the repository:
  inputs:
    image: "ghcr.io/Acme/Checkout:V1"

tags output of docker/metadata-action:
  inputs:
    image: |
      ghcr.io/acme/checkout:latest
      ghcr.io/acme/checkout:main
      ghcr.io/acme/checkout:1.4.2
      ghcr.io/acme/checkout:sha-860c190

tags separated by commas:
  inputs:
    image: ghcr.io/acme/checkout:1.4,ghcr.io/acme/checkout:1.4.2,ghcr.io/acme/checkout:latest

tags as a JSON list:
  inputs:
    image: '["ghcr.io/acme/checkout:latest","ghcr.io/acme/checkout:pr-7"]'

json output of docker/metadata-action:
  inputs:
    image: '{"tags":["ghcr.io/acme/checkout:main","ghcr.io/acme/checkout:sha-860c190"],"labels":{"a":"b"}}'

metadata output of docker/build-push-action:
  inputs:
    image: |
      {
        "containerimage.digest": "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef",
        "image.name": "ghcr.io/acme/checkout:1.4.2,ghcr.io/acme/checkout:latest"
      }

metadata output of docker/bake-action with a target for each container:
  inputs:
    image: '{"buildx.build.warnings":[],"app":{"image.name":"ghcr.io/acme/app:1"},"web":{"image.name":"ghcr.io/acme/web:1"}}'

one image in two registries:
  inputs:
    image: |
      ghcr.io/acme/checkout:1.4.2
      docker.io/acme/checkout:1.4.2

two digests of one image:
  inputs:
    image: |
      ghcr.io/acme/checkout@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
      ghcr.io/acme/checkout@sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb

digest without a repository:
  inputs:
    image: sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa

digest without its sha256 prefix:
  inputs:
    image: "ghcr.io/acme/checkout@aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

digest with its sha256 prefix twice:
  inputs:
    image: "ghcr.io/acme/checkout@sha256:sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

digest joined with a colon:
  inputs:
    image: "ghcr.io/acme/checkout:1.4.2:sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

empty digest:
  inputs:
    image: "ghcr.io/acme/checkout@"

empty tag:
  inputs:
    image: "ghcr.io/acme/checkout:"

branch name with a slash as the tag:
  inputs:
    image: ghcr.io/acme/checkout:feature/login

git ref as the tag:
  inputs:
    image: ghcr.io/acme/checkout:refs/tags/v1.4.2

release title as the tag:
  inputs:
    image: "ghcr.io/acme/web:Web v0.4.0"

tag that starts with a hyphen:
  inputs:
    image: "ghcr.io/acme/web:-02e9f5e"

slash before the tag:
  inputs:
    image: "ghcr.io/acme/web/:2"

space before the tag:
  inputs:
    image: "ghcr.io/acme/checkout :1"

masked secrets copied from a log:
  inputs:
    image: "***.dkr.ecr.***.amazonaws.com/web:2"

empty and unexpanded variables:
  inputs:
    image: |
      a=ghcr.io/acme/checkout:null
      b=ghcr.io//checkout:1
      c=ghcr.io/acme/checkout:{{ github.sha }}
      d=ghcr.io/acme/checkout:$(git rev-parse HEAD)
      e=refs/tags/v1.4.2
      f=ghcr.io/acme/checkout:12/merge
      g=ghcr.io/acme/checkout:1.4.2+7

variables of other CI systems:
  inputs:
    image: "a=ghcr.io/acme/a:$(Build.SourceVersion)\nb=ghcr.io/acme/b:$(imageTag)\nc=ghcr.io/acme/c:$env:GITHUB_SHA\nd=ghcr.io/acme/d:%TAG%\ne=ghcr.io/acme/e:<tag>\nf=ghcr.io/acme/f:2:latest\ng=ghcr.io/:2"

values that are not images:
  inputs:
    image: |
      a=Array
      b=1.4.2
      c=/acme/checkout:1
      deployment/checkout d=ghcr.io/acme/checkout:1
      e=4711
      f=sha-860c190

only punctuation:
  inputs:
    image: "@@@"
