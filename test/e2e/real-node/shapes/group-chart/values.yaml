# Each entry of `images` overrides `image` for one service.
image: ""
images: {}
