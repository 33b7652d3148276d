image: ""
path: /
