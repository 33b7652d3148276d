import { expect, test } from 'vitest';
import { readPulledDigest } from '../../../../src/preflight/target/pull-digest.ts';

const buildPodWithInvalidImage = (container: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'canary-pull-checkout' },
  status: {
    containerStatuses: [{ name: container, image: 'A:b', state: { waiting: { reason: 'InvalidImageName' } } }],
  },
});

test.each([
  ['pull', false],
  ['istio-init', true],
])('a failure of container %s in the pull pod names the container: %s', (container, isNamed) => {
  const result = readPulledDigest(buildPodWithInvalidImage(container));

  expect(result).toMatchObject({ ok: false, problem: expect.stringContaining('A:b') });
  expect(JSON.stringify(result).includes(`container ${container}`)).toBe(isNamed);
});
