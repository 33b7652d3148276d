import { parse, stringify } from 'yaml';
import { CATALOGUE } from '../../src/frontend/configure.ts';
import { pathText, placeOf } from '../../src/migrate/read/field.ts';
import { readSources } from '../../src/migrate/read/sources.ts';
import type { Fate } from '../../src/migrate/row.ts';
import { type MigrationRequest, type Translation, translate } from '../../src/migrate/translate.ts';

export const REQUEST: MigrationRequest = {
  deployment: null,
  namespace: null,
  action: 'OWNER/canary-rollout@v1',
  catalogue: CATALOGUE,
};

export const fromText = (text: string): Translation => translate(readSources({ path: 'k8s/app.yaml', text }), REQUEST);
export const fromObjects = (...objects: readonly object[]): Translation =>
  fromText(objects.map((one) => stringify(one, { compat: 'yaml-1.1' })).join('---\n'));

export const configOf = ({ migrations }: Translation) => parse(migrations[0]?.files[0]?.text ?? '');
export const inputsOf = ({ migrations }: Translation) =>
  parse(migrations[0]?.files[1]?.text ?? '').jobs.release.steps[1].with;

/** `k8s/app.yaml:14 spec.provider: text`, one a line. */
export const rowsOf = ({ migrations }: Translation, fate: Fate): string =>
  migrations
    .flatMap(({ rows }) => rows)
    .filter((row) => row.fate === fate)
    .map(({ field, text }) => `${placeOf(field)} ${pathText(field)}: ${text}`)
    .join('\n');

export const objectOf = (apiVersion: string, kind: string, spec: object, name = 'web', metadata: object = {}) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'shop', uid: `${kind}-${name}`, ...metadata },
  spec,
});

export const podsOf = (app = 'web', container: object = {}) => ({
  selector: { matchLabels: { app } },
  template: {
    metadata: { labels: { app } },
    spec: { containers: [{ name: 'web', image: 'registry.example/web:1', ...container }] },
  },
});

export const ofFlagger = (kind: string, spec: object, name = 'web') =>
  objectOf('flagger.app/v1beta1', kind, spec, name);
export const ofArgo = (kind: string, spec: object, name = 'web') => objectOf('argoproj.io/v1alpha1', kind, spec, name);

export const canary = (analysis: object, spec: object = {}) =>
  ofFlagger('Canary', { provider: 'istio', targetRef: { kind: 'Deployment', name: 'web' }, analysis, ...spec });

export const ROUTED = {
  stableService: 'web',
  canaryService: 'web-next',
  trafficRouting: { istio: { virtualService: { name: 'web' } } },
};

export const rollout = (strategy: object, spec: object = {}) =>
  ofArgo('Rollout', { ...podsOf(), strategy: { canary: strategy }, ...spec });
