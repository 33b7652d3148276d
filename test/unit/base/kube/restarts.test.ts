import { describe, expect, test } from 'vitest';
import { withLiveRestartMarkers, withoutRestartMarkers } from '../../../../src/base/kube/restarts.ts';

const HASH = 'da39a3ee5e6b4b0d3255bfef95601890afd80709';
const LOG_LEVEL_VARIABLE = { name: 'LEVEL', value: 'info' };

const buildPodTemplate = (annotations: object | null, env: readonly object[] | null) => ({
  metadata: { labels: { app: 'web' }, ...(annotations === null ? {} : { annotations }) },
  spec: { containers: [{ name: 'app', image: 'web:1', ...(env === null ? {} : { env }) }] },
});

const RESTARTED_TEMPLATES = [
  ['kubectl rollout restart', buildPodTemplate({ 'kubectl.kubernetes.io/restartedAt': '2026-01-05T10:00:00Z' }, null)],
  [
    'Reloader, annotations',
    buildPodTemplate({ 'reloader.stakater.com/last-reloaded-from': '{"type":"SECRET"}' }, null),
  ],
  ['Reloader, ConfigMap', buildPodTemplate(null, [{ name: 'STAKATER_WEB_CONFIG_CONFIGMAP', value: HASH }])],
  ['Reloader, Secret', buildPodTemplate(null, [{ name: 'STAKATER_DB_SECRET', value: HASH }])],
  [
    'Reloader, SecretProviderClass',
    buildPodTemplate(null, [{ name: 'STAKATER_VAULT_SECRETPROVIDERCLASS', value: HASH }]),
  ],
] as const;

describe('restart markers', () => {
  test.each(RESTARTED_TEMPLATES)('removes restart markers from a pod template: %s', (_name, restarted) => {
    expect(withoutRestartMarkers(restarted)).toStrictEqual(buildPodTemplate(null, null));
  });

  test.each(RESTARTED_TEMPLATES)(
    "copies the live template's restart markers to the manifest: %s",
    (_name, restarted) => {
      expect(withLiveRestartMarkers(buildPodTemplate(null, null), restarted)).toStrictEqual(restarted);
    },
  );

  test("does not mistake the user's own annotations and variables for restart markers", () => {
    const userTemplate = buildPodTemplate({ 'checksum/config': HASH }, [
      LOG_LEVEL_VARIABLE,
      { name: 'STAKATER_API_SECRET', valueFrom: { secretKeyRef: { name: 'api', key: 'secret' } } },
      { name: 'STAKATER_CLIENT_SECRET', value: 'not-a-hash' },
    ]);

    expect(withoutRestartMarkers(userTemplate)).toStrictEqual(userTemplate);
    expect(withLiveRestartMarkers(buildPodTemplate(null, null), userTemplate)).toStrictEqual(
      buildPodTemplate(null, null),
    );
  });

  test('keeps the position of restart markers in `env`', () => {
    const live = buildPodTemplate(null, [
      { name: 'STAKATER_A_SECRET', value: HASH },
      LOG_LEVEL_VARIABLE,
      { name: 'STAKATER_B_SECRET', value: HASH },
    ]);

    expect(withLiveRestartMarkers(buildPodTemplate(null, [LOG_LEVEL_VARIABLE]), live)).toStrictEqual(live);
  });
});
