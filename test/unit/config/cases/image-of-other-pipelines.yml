inputs:
  image: "a=ghcr.io/acme/a:$(Build.SourceVersion)\nb=ghcr.io/acme/b:$(imageTag)\nc=ghcr.io/acme/c:$env:GITHUB_SHA\nd=ghcr.io/acme/d:%TAG%\ne=ghcr.io/acme/e:<tag>\nf=ghcr.io/acme/f:2:latest\ng=ghcr.io/:2"
