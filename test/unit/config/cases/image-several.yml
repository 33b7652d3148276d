inputs:
  image: "app=a:1\nb:2\napp=c:3\nPROXY=d:4\nx=\n"
