import { expect, test } from 'vitest';
import { collectFindings } from '../../../../src/base/findings/finding.ts';
import { checkLatePrerequisites } from '../../../../src/releases/whole-release/plan/prerequisites.ts';

const remote = (secretKey: string) => ({ secretKey, remoteRef: { key: secretKey } });
const externalSecret = (spec: object) => ({
  apiVersion: 'external-secrets.io/v1',
  kind: 'ExternalSecret',
  metadata: { name: 'keys' },
  spec: { secretStoreRef: { name: 'vault' }, data: [remote('DB')], ...spec },
});
const sealedSecret = (spec: object) => ({
  apiVersion: 'bitnami.com/v1alpha1',
  kind: 'SealedSecret',
  metadata: { name: 'keys' },
  spec: { encryptedData: { DB: 'sealed' }, ...spec },
});

/** Plans a release whose canary cannot start without the key `URL`, and returns the findings. */
const planRelease = (live: object, next: { kind: string }) => {
  const env = [{ name: 'URL', valueFrom: { secretKeyRef: { name: 'keys', key: 'URL' } } }];
  const web = {
    kind: 'Deployment',
    metadata: { name: 'web' },
    spec: { template: { spec: { containers: [{ env }] } } },
  };
  const item = { ref: { apiVersion: 'v1', kind: next.kind, name: 'keys' }, live, afterRelease: next, request: {} };
  const findings = collectFindings((report) =>
    checkLatePrerequisites(
      { items: [item], plan: { changes: [] }, canaries: [{ stableAfterRelease: web }] } as never,
      report,
    ),
  );
  return findings.map(({ severity, rule }) => `${severity} ${rule}`);
};

const NEW_KEY = { data: [remote('DB'), remote('URL')] };
const NEW_TEMPLATE = { target: { template: { mergePolicy: 'Merge', data: { URL: 'postgres://{{ .DB }}' } } } };

test('accepts a key that can be added before the canary', () => {
  const secretStoreRef = { name: 'vault', kind: 'SecretStore' };

  expect(planRelease(externalSecret({ secretStoreRef }), externalSecret(NEW_KEY))).toEqual([]);
});

test.each([
  ['a first template', externalSecret, NEW_TEMPLATE],
  ['another store', externalSecret, { ...NEW_KEY, secretStoreRef: { name: 'cloud' } }],
  ["a SealedSecret's template", sealedSecret, { template: { data: { URL: 'postgres://{{ .DB }}' } } }],
])('rejects a required key that comes with %s', (_, build, change) => {
  expect(planRelease(build({}), build(change))).toEqual(['error prerequisite-after-canary']);
});

test('only warns if `dataFrom` may already supply the key', () => {
  const dataFrom = [{ extract: { key: 'all' } }];

  expect(planRelease(externalSecret({ dataFrom }), externalSecret({ dataFrom, ...NEW_TEMPLATE }))).toEqual([
    'warning prerequisite-after-canary',
  ]);
});
