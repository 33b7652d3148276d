inputs:
  image: "***.dkr.ecr.***.amazonaws.com/web:2"
