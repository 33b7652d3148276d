# Build from the repository root: docker build -f services/checkout/Dockerfile .
FROM node:26-alpine
COPY shared/ /app/shared/
COPY services/checkout/ /app/
