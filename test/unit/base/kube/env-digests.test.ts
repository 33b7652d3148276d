import { expect, test } from 'vitest';
import {
  listLiteralValues,
  withEnvValuesHashed,
  withEnvValuesRestored,
} from '../../../../src/base/kube/env-digests.ts';

const buildTemplate = (value: string) => ({
  spec: {
    initContainers: [{ name: 'wait', command: ['wait', value] }],
    containers: [
      {
        name: 'app',
        args: [value],
        env: [{ name: 'DATABASE', value }],
        livenessProbe: { exec: { command: [value] } },
        readinessProbe: { httpGet: { httpHeaders: [{ name: 'Authorization', value }] } },
      },
    ],
  },
});
const TEMPLATE = buildTemplate('made-up');

test('hashes every `env` value, argument and probe header, and only once', () => {
  const hashed = withEnvValuesHashed(TEMPLATE, 'first');

  expect(JSON.stringify(hashed)).not.toContain('made-up');
  expect(withEnvValuesHashed(hashed, 'second')).toEqual(hashed);
});

test('two rollouts share no digest of the same value', () => {
  const [first, second] = ['first', 'second'].map(
    (id) => new Set(listLiteralValues(withEnvValuesHashed(TEMPLATE, id))),
  );

  expect([...(first ?? [])].filter((digest) => second?.has(digest))).toEqual([]);
});

test('restores the values from a template that has them, and from no other', () => {
  const hashed = withEnvValuesHashed(TEMPLATE, 'first');

  expect(withEnvValuesRestored(hashed, [buildTemplate('other'), TEMPLATE])).toEqual(TEMPLATE);
  expect(JSON.stringify(withEnvValuesRestored(hashed, [buildTemplate('other')]))).not.toContain('other');
});

test('restores a digest without a salt, as version 1.2.0 saved it', () => {
  const saved = buildTemplate('canary-rollout.github.io/env-digest:da53422a46');

  expect(withEnvValuesRestored(saved, [TEMPLATE, buildTemplate('other')])).toEqual(TEMPLATE);
});
