# Build from the repository root: docker build -f services/cart/Dockerfile .
FROM node:24-alpine
COPY shared/ /app/shared/
COPY services/cart/ /app/
