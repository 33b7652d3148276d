// A second service that is released in the same step as the shop. It has no users and no metrics, so it is always
// ready for the next weight, and only the group holds it back.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { buildDeploymentManifest } from '../sandbox/manifests.ts';

export const SECOND_SERVICE = 'cart';

/** Removes the suffix of an image tag that makes the sandbox simulate a fault. */
export const toGoodTag = (tag: string): string => tag.replace(/-.*/, '');

export const withSecondServiceVersion = (objects: readonly KubeObject[]): readonly KubeObject[] => {
  const settings = objects.find(({ kind }) => kind === 'ConfigMap')?.['data'] as { VERSION: string };
  return objects.map((object) =>
    object.kind === 'Deployment' && object.metadata.name === SECOND_SERVICE
      ? buildDeploymentManifest(SECOND_SERVICE, toGoodTag(settings.VERSION))
      : object,
  );
};

/** Writes a config file for each kind of metrics, because the input `metrics` would apply to both services. */
export const writeGroupConfigFiles = (workspace: string, metricsByKind: Readonly<Record<string, string>>): void => {
  for (const [kind, metrics] of Object.entries(metricsByKind)) {
    const services = { checkout: { metrics: parse(metrics) }, [SECOND_SERVICE]: {} };
    writeFileSync(join(workspace, `${kind}.yml`), stringify({ services }));
  }
};

export const buildGroupInputs = (metricsKind: string): Readonly<Record<string, string>> => ({
  deployment: `checkout, ${SECOND_SERVICE}`,
  config: `${metricsKind}.yml`,
  route: '',
  metrics: '',
});
