import { expect, test } from 'vitest';
import { parseKubeStatus } from '../../../../src/adapters/cluster/responses.ts';

test.each([
  ['JSON', JSON.stringify({ env: [{ name: 'KEY', value: 'of "ours": \\' }], more: '"x'.repeat(300_000) })],
  ['a Go map', 'map[KEY:ours]'],
])('strips an object that an API server error quotes as %s, and keeps the reason', (_, object) => {
  const errorText = `Invalid value: ${JSON.stringify(object)}: quantities must match`;
  const details = { causes: [{ field: 'patch', message: errorText }] };
  const status = { kind: 'Status', apiVersion: 'v1', message: ` "" is invalid: patch: ${errorText}`, details };

  expect(parseKubeStatus(JSON.stringify(status))).toEqual({
    message: 'quantities must match',
    causes: [{ field: 'patch', message: 'quantities must match' }],
  });
});

test("keeps an API server error that quotes a single field's value", () => {
  const message = 'spec.replicas: Invalid value: "-1": must be positive';

  expect(parseKubeStatus(JSON.stringify({ kind: 'Status', apiVersion: 'v1', message }))?.message).toBe(message);
});
