import { parse, stringify } from 'yaml';
import { ADAPTER_CATALOG } from '../../../src/front-ends/bootstrap/configure.ts';
import { readSourcesFromFile } from '../../../src/migrate/read/sources.ts';
import type { ConversionStatus } from '../../../src/migrate/row.ts';
import { convertAllReleases, type MigrationRequest, type MigrationResult } from '../../../src/migrate/translate.ts';

export const TEST_MIGRATION_REQUEST: MigrationRequest = {
  deployment: null,
  namespace: null,
  actionRef: 'OWNER/canary-rollout@v1',
  catalog: ADAPTER_CATALOG,
};

export const migrateFromYaml = (text: string): MigrationResult =>
  convertAllReleases(readSourcesFromFile({ path: 'k8s/app.yaml', text }), TEST_MIGRATION_REQUEST);
export const migrateFromObjects = (...objects: readonly object[]): MigrationResult =>
  migrateFromYaml(objects.map((object) => stringify(object, { compat: 'yaml-1.1' })).join('---\n'));

export const getMigratedConfig = ({ migrations }: MigrationResult) => parse(migrations[0]?.files[0]?.text ?? '');
export const getMigratedInputs = ({ migrations }: MigrationResult) =>
  parse(migrations[0]?.files[1]?.text ?? '').jobs.release.steps[1].with;

/** Formats the migration's rows with this status, one per line, as in `k8s/app.yaml:14 spec.provider: text`. */
export const formatMigrationRows = ({ migrations }: MigrationResult, status: ConversionStatus): string =>
  migrations
    .flatMap(({ rows }) => rows)
    .filter((row) => row.status === status)
    .map(({ field, text }) => `${field.formatLocation()} ${field.formatPath()}: ${text}`)
    .join('\n');

export const buildMigrationObject = (
  apiVersion: string,
  kind: string,
  spec: object,
  name = 'web',
  metadata: object = {},
) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'shop', uid: `${kind}-${name}`, ...metadata },
  spec,
});

export const buildSelectorAndTemplate = (app = 'web', container: object = {}) => ({
  selector: { matchLabels: { app } },
  template: {
    metadata: { labels: { app } },
    spec: { containers: [{ name: 'web', image: 'registry.example/web:1', ...container }] },
  },
});

export const buildFlaggerObject = (kind: string, spec: object, name = 'web') =>
  buildMigrationObject('flagger.app/v1beta1', kind, spec, name);
export const buildArgoObject = (kind: string, spec: object, name = 'web') =>
  buildMigrationObject('argoproj.io/v1alpha1', kind, spec, name);

export const buildFlaggerCanaryFixture = (analysis: object, spec: object = {}) =>
  buildFlaggerObject('Canary', {
    provider: 'istio',
    targetRef: { kind: 'Deployment', name: 'web' },
    analysis,
    ...spec,
  });

export const ARGO_ISTIO_ROUTING = {
  stableService: 'web',
  canaryService: 'web-next',
  trafficRouting: { istio: { virtualService: { name: 'web' } } },
};

export const buildArgoRolloutFixture = (strategy: object, spec: object = {}) =>
  buildArgoObject('Rollout', { ...buildSelectorAndTemplate(), strategy: { canary: strategy }, ...spec });
