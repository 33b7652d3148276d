# Build from the repository root: docker build -f services/cart/Dockerfile .
FROM node:26-alpine
COPY shared/ /app/shared/
COPY services/cart/ /app/
