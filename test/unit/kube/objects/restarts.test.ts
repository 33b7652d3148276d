import { describe, expect, test } from 'vitest';
import { withLiveRestartMarkers, withoutRestartMarkers } from '../../../../src/kube/objects/restarts.ts';

const HASH = 'da39a3ee5e6b4b0d3255bfef95601890afd80709';
const LEVEL = { name: 'LEVEL', value: 'info' };

const template = (annotations: object | null, env: readonly object[] | null) => ({
  metadata: { labels: { app: 'web' }, ...(annotations === null ? {} : { annotations }) },
  spec: { containers: [{ name: 'app', image: 'web:1', ...(env === null ? {} : { env }) }] },
});

const RESTARTS = [
  ['kubectl rollout restart', template({ 'kubectl.kubernetes.io/restartedAt': '2026-01-05T10:00:00Z' }, null)],
  ['Reloader, annotations', template({ 'reloader.stakater.com/last-reloaded-from': '{"type":"SECRET"}' }, null)],
  ['Reloader, ConfigMap', template(null, [{ name: 'STAKATER_WEB_CONFIG_CONFIGMAP', value: HASH }])],
  ['Reloader, Secret', template(null, [{ name: 'STAKATER_DB_SECRET', value: HASH }])],
  ['Reloader, SecretProviderClass', template(null, [{ name: 'STAKATER_VAULT_SECRETPROVIDERCLASS', value: HASH }])],
] as const;

describe('restart markers', () => {
  test.each(RESTARTS)('of %s are removed, which gives the template before the restart', (_name, restarted) => {
    expect(withoutRestartMarkers(restarted)).toStrictEqual(template(null, null));
  });

  test.each(RESTARTS)('of %s are copied to the manifest, which gives the live template', (_name, restarted) => {
    expect(withLiveRestartMarkers(template(null, null), restarted)).toStrictEqual(restarted);
  });

  test("do not include the user's own annotations and variables", () => {
    const own = template({ 'checksum/config': HASH }, [
      LEVEL,
      { name: 'STAKATER_API_SECRET', valueFrom: { secretKeyRef: { name: 'api', key: 'secret' } } },
      { name: 'STAKATER_CLIENT_SECRET', value: 'not-a-hash' },
    ]);

    expect(withoutRestartMarkers(own)).toStrictEqual(own);
    expect(withLiveRestartMarkers(template(null, null), own)).toStrictEqual(template(null, null));
  });

  test('keep their position in env', () => {
    const live = template(null, [
      { name: 'STAKATER_A_SECRET', value: HASH },
      LEVEL,
      { name: 'STAKATER_B_SECRET', value: HASH },
    ]);

    expect(withLiveRestartMarkers(template(null, [LEVEL]), live)).toStrictEqual(live);
  });
});
