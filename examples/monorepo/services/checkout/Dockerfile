# Build from the repository root: docker build -f services/checkout/Dockerfile .
FROM node:24-alpine
COPY shared/ /app/shared/
COPY services/checkout/ /app/
