import { expect, test } from 'vitest';
import type { Tools } from '../../../../src/base/ports/whole-release.ts';
import { listChartDigestAliases } from '../../../../src/base/stored/upgrade/chart-digests.ts';
import { createSecretMasker } from '../../../../src/config/secrets/masker.ts';
import { loadManifests } from '../../../../src/releases/whole-release/source/manifests.ts';

const MANIFESTS = `
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { LOG_LEVEL: info }
---
apiVersion: batch/v1
kind: Job
metadata: { name: migrate }
spec: { template: { spec: { containers: [{ name: migrate, image: shop:2 }] } } }
`;

// The digest is a hash of our own types as JSON, so a renamed field would change it. A paused rollout would then take
// its own files for another release.
test('the digest of a release with a migration is the one that version 1.0.0 stored', async () => {
  const tools = { loadManifests: (path: string) => ({ kind: 'files', files: [{ path, text: MANIFESTS }] }) };
  const reader = { tools: tools as unknown as Tools, secrets: createSecretMasker(), logToolError: () => {} };
  const spec = {
    helmArguments: null,
    applyPaths: ['a.yaml'],
    images: [],
    followers: null,
    migrations: ['job/migrate'],
    pruneSelector: null,
  };

  expect(await loadManifests(reader, spec)).toMatchObject({ value: { digest: 'fd83f65a15831b38', migrations: [{}] } });
});

test("a chart's release is also known by the digest that commit bbafa646 stored", () => {
  const templates = [{ name: 'templates/web.yaml', data: 'a2luZA==', modtime: '2026-01-01T00:00:00Z' }];
  const chart = {
    metadata: { name: 'shop' },
    values: { replicas: 2 },
    templates,
    files: [{ name: 'README', data: '' }],
  };
  const images = [{ container: 'app', image: 'shop:2' }];

  expect(
    listChartDigestAliases({ args: ['shop', './chart'], chart, config: { tag: '2' }, images, migrations: [] }),
  ).toEqual(['e8b6760e8d5a9009']);
});
