// Tests that a release without a new image is reported by the names of its changed settings.
import { expect, test } from 'vitest';
import { buildConfigMapManifest, buildManifest, buildRoutedService } from '../../sandbox/manifests.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { inTeam, TEAM_TOOLS } from '../harness/team.ts';

const inputs = { deployment: 'web' };
const VALUE = 'correct-horse';

const buildApp = ({ mode = 'calm', key = 'first', token = 'first', suffix = '' }) => {
  const envFrom = [{ configMapRef: { name: `settings${suffix}` } }, { secretRef: { name: `mail${suffix}` } }];
  return [
    buildConfigMapManifest(`settings${suffix}`, { MODE: mode, SAME: '1' }),
    buildConfigMapManifest('unread', { OTHER: mode }),
    buildManifest('v1', 'Secret', `mail${suffix}`, { data: { KEY: btoa(key), USER: btoa('mailer') } }),
    ...buildRoutedService('web', '1.1', { container: { envFrom, env: [{ name: 'TOKEN', value: token }] } }),
  ];
};

test.each(TEAM_TOOLS)('`%s` names the keys of a config-only release and of its rollback, but no value', (tool) =>
  inTeam({ tool, inputs, installed: buildApp({}) }, async (team) => {
    const next = buildApp({ mode: `${VALUE}-mode`, key: `${VALUE}-key`, token: `${VALUE}-token` });
    const release = await team.deploy(next, { 'commit-status': 'true' });

    expectStatus(release, 'promoted', 'completed', 0);
    expect(release.summary).toContain('`1.1` (config: `MODE`, `KEY`, `TOKEN`)');
    expect(release.summary).toContain(
      '`MODE` in ConfigMap settings; `KEY` in Secret mail; `TOKEN` in env of container app',
    );
    expect(team.github.statuses.at(-1)?.description).toContain('1.1 (config: MODE, KEY, TOKEN)');

    const rollback = await team.release({ ...(tool === 'helm' && team.toInputs(next)), command: 'rollback' });

    expectStatus(rollback, 'promoted', 'completed', 0);
    expect(rollback.stdout).toContain('(restored config: MODE, KEY, TOKEN)');
    for (const value of [VALUE, btoa(`${VALUE}-key`)])
      expect(release.everything + rollback.everything).not.toContain(value);
  }),
);

test('compares generated config with its predecessor, and tells the versions apart after a failure', () =>
  inTeam({ tool: 'apply', inputs, installed: buildApp({ suffix: '-a' }) }, async (team) => {
    const next = buildApp({ mode: 'broken', key: VALUE, suffix: '-b' });
    const release = await team.deploy(next, { metrics: ERRORS_METRIC, interval: '30s' });

    expectStatus(release, 'rolled-back', 'metric-failed', 1);
    expect(release.summary).toContain('`1.1` (old config) → `1.1` (config: `MODE`, `KEY`)');
    expect(release.summary).toContain('on `1.1` (old config)');
  }));

test('`manifest` names the changed variable, but not the ConfigMap that it does not release', () =>
  inTeam({ tool: 'apply', inputs, installed: buildApp({}) }, async (team) => {
    const { apply: manifest = '' } = team.toInputs(buildApp({ mode: 'other', token: VALUE }));
    const plan = await team.release({ command: 'plan', manifest });

    expect(plan.summary).toContain('`1.1` (config: `TOKEN`)');
    expect(plan.everything).not.toContain(VALUE);
  }));
