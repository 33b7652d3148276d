import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';

/**
 * Pod template annotations that only trigger a restart: `kubectl rollout restart`, and Reloader with
 * `--reload-strategy=annotations` (stakater/Reloader at 655a2b3, internal/pkg/handler/upgrade.go, `getReloaderAnnotationKey`).
 */
const ANNOTATIONS = new Set(['kubectl.kubernetes.io/restartedAt', 'reloader.stakater.com/last-reloaded-from']);

/** Reloader's `env-vars` strategy, whose value is a hash of the changed object (same file, `getEnvVarName`). */
const VARIABLE = /^STAKATER_[A-Z0-9_]+_(?:CONFIGMAP|SECRET|SECRETPROVIDERCLASS)$/;

const isMarker = (variable: unknown): boolean => {
  const { name, value } = fieldsOf(variable);
  return VARIABLE.test(textOf(name) ?? '') && /^[0-9a-f]+$/.test(textOf(value) ?? '');
};

const annotationsOf = (template: Fields): Fields => fieldsOf(fieldsOf(template['metadata'])['annotations']);
const containersOf = (template: Fields): readonly Fields[] =>
  listOf(fieldsOf(template['spec'])['containers']).map(fieldsOf);

/** The API server omits an empty map or list, so an emptied one is omitted here too. */
const withField = (fields: Fields, key: string, value: object): Fields => {
  const { [key]: _old, ...rest } = fields;
  return Object.keys(value).length === 0 ? rest : { ...fields, [key]: value };
};

const withAnnotations = (template: Fields, annotations: Fields): Fields =>
  withField(template, 'metadata', withField(fieldsOf(template['metadata']), 'annotations', annotations));

const withContainers = (template: Fields, containers: readonly Fields[]): Fields =>
  withField(template, 'spec', withField(fieldsOf(template['spec']), 'containers', containers));

/**
 * A pod template without what `kubectl rollout restart` and Reloader write into it. Two templates that differ only by restarts
 * give equal results, and a template from the API server that has no markers is returned as it is.
 */
export const withoutRestartMarkers = (template: Fields): Fields => {
  const annotations = Object.entries(annotationsOf(template)).filter(([key]) => !ANNOTATIONS.has(key));
  const containers = containersOf(template).map((container) =>
    withField(
      container,
      'env',
      listOf(container['env']).filter((variable) => !isMarker(variable)),
    ),
  );
  return withContainers(withAnnotations(template, Object.fromEntries(annotations)), containers);
};

/** Each marker keeps its index: the order of `env` is part of the template, and another order would restart the pods. */
const withMarkerVariables = (container: Fields, live: Fields | undefined): Fields => {
  const env = [...listOf(container['env'])];
  const names = new Set(env.map((variable) => fieldsOf(variable)['name']));
  for (const [index, variable] of listOf(live?.['env']).entries())
    if (isMarker(variable) && !names.has(fieldsOf(variable)['name'])) env.splice(index, 0, variable);
  return env.length === listOf(container['env']).length ? container : { ...container, env };
};

/** `template` with the restart markers of `live` that it does not set itself. */
export const withRestartMarkersOf = (template: Fields, live: Fields): Fields => {
  const markers = Object.entries(annotationsOf(live)).filter(([key]) => ANNOTATIONS.has(key));
  const annotated =
    markers.length === 0
      ? template
      : withAnnotations(template, { ...Object.fromEntries(markers), ...annotationsOf(template) });
  if (!containersOf(live).some(({ env }) => listOf(env).some(isMarker))) return annotated;
  const liveOf = (container: Fields): Fields | undefined =>
    containersOf(live).find(({ name }) => name === container['name']);
  return withContainers(
    annotated,
    containersOf(template).map((container) => withMarkerVariables(container, liveOf(container))),
  );
};
