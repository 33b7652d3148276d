// Tests that a chart's version labels do not hide its real changes.
import { expect, test } from 'vitest';
import { type KubeObject, viewSpec } from '../../sandbox/cluster/objects.ts';
import { buildConfigMapManifest, buildRoutedService } from '../../sandbox/manifests.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { inTeam, TEAM_TOOLS } from '../harness/team.ts';

const buildApp = (version: string) => {
  const labels = { 'helm.sh/chart': `shop-${version}`, 'app.kubernetes.io/version': version };
  const objects = [
    buildConfigMapManifest('changed', { VERSION: version }),
    ...buildRoutedService('web', version),
    ...buildRoutedService('restarted', '1.1'),
  ];
  for (const object of objects as KubeObject[]) {
    const templates = object.kind === 'Deployment' ? [viewSpec<{ template: KubeObject }>(object).template] : [];
    for (const { metadata } of [object, ...templates])
      Object.assign(metadata, { labels: { ...metadata.labels, ...labels } });
  }
  return objects;
};

test.each(TEAM_TOOLS)('`%s` applies new version labels, but only counts the objects that get nothing else', (tool) =>
  inTeam({ tool, inputs: { deployment: 'web' }, installed: buildApp('1.1') }, async (team) => {
    const release = await team.deploy(buildApp('1.2'));

    expectStatus(release, 'promoted', 'completed', 0);
    expect(release.summary).not.toContain('helm.sh/chart');
    const changes = release.summary.match(/^- [\w ,]+: (update .*|\d+ objects)\n/gm) ?? [];
    await expect(changes.join('')).toMatchFileSnapshot('version-labels.golden.txt');
    expect(team.cluster.get('v1', 'Service', 'shop', 'web')?.metadata.labels?.['helm.sh/chart']).toBe('shop-1.2');
  }),
);
