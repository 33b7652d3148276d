import { expect, test } from 'vitest';
import { isSameImage } from '../../../../src/base/kube/image-name.ts';

const DIGEST = `sha256:${'ab12'.repeat(16)}`;

test.each([
  ['nginx', 'docker.io/library/nginx:latest'],
  ['nginx:1.29', 'docker.io/nginx:1.29'],
  ['acme/checkout:1', 'docker.io/acme/checkout:1'],
  ['acme/checkout:1', 'index.docker.io/acme/checkout:1'],
  ['localhost/checkout:1', 'localhost/checkout:1'],
  ['registry.example:5000/checkout', 'registry.example:5000/checkout:latest'],
  [`ghcr.io/acme/checkout:1.4.2@${DIGEST}`, `ghcr.io/acme/checkout@${DIGEST}`],
])('treats %s and %s as the same image', (image, otherImage) => {
  expect(isSameImage(image, otherImage)).toBe(true);
  expect(isSameImage(otherImage, image)).toBe(true);
});

test.each([
  ['nginx:1.29', 'nginx:1.28'],
  ['nginx', 'ghcr.io/library/nginx'],
  ['nginx', 'docker.io/acme/nginx'],
  ['localhost/checkout', 'docker.io/localhost/checkout'],
  ['registry.example:5000/checkout', 'registry.example/checkout'],
  ['ghcr.io/acme/checkout:1.4.2', `ghcr.io/acme/checkout:1.4.2@${DIGEST}`],
  [`ghcr.io/acme/checkout@${DIGEST}`, `ghcr.io/acme/cart@${DIGEST}`],
  ['nginx', undefined],
])('treats %s and %s as different images', (image, otherImage) => {
  expect(isSameImage(image, otherImage)).toBe(false);
  expect(isSameImage(otherImage, image)).toBe(false);
});
