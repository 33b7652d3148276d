import { asArray, asRecord, asString, type UnknownRecord } from '../util/shape.ts';
import { ANNOTATION_PREFIX } from './fencing-tokens.ts';

/** This pod template annotation restarts the pods when only their ConfigMaps or Secrets change. */
export const CONFIG_VERSION_ANNOTATION = `${ANNOTATION_PREFIX}config-version`;

/**
 * Pod template annotations that only trigger a restart: `kubectl rollout restart`, and Reloader with
 * `--reload-strategy=annotations` (stakater/Reloader at 655a2b3, internal/pkg/handler/upgrade.go,
 * `getReloaderAnnotationKey`).
 */
const RESTART_ANNOTATIONS = new Set(['kubectl.kubernetes.io/restartedAt', 'reloader.stakater.com/last-reloaded-from']);

/**
 * Matches the variables that Reloader's `env-vars` strategy adds. Their value is a hash of the changed object
 * (stakater/Reloader, internal/pkg/handler/upgrade.go, `getEnvVarName`).
 */
const RELOADER_VARIABLE_NAME = /^STAKATER_[A-Z0-9_]+_(?:CONFIGMAP|SECRET|SECRETPROVIDERCLASS)$/;

const isReloaderVariable = (variable: unknown): boolean => {
  const { name, value } = asRecord(variable);
  return RELOADER_VARIABLE_NAME.test(asString(name) ?? '') && /^[0-9a-f]+$/.test(asString(value) ?? '');
};

const getTemplateAnnotations = (template: UnknownRecord): UnknownRecord =>
  asRecord(asRecord(template['metadata'])['annotations']);
const getTemplateContainers = (template: UnknownRecord): readonly UnknownRecord[] =>
  asArray(asRecord(template['spec'])['containers']).map(asRecord);

/**
 * Sets a field, or removes it if the new map or list is empty. The API server also omits empty maps and lists, so the
 * result can be compared with a live object.
 */
const setFieldOrOmitIfEmpty = (fields: UnknownRecord, key: string, value: object): UnknownRecord => {
  const { [key]: _old, ...rest } = fields;
  return Object.keys(value).length === 0 ? rest : { ...fields, [key]: value };
};

const withTemplateAnnotations = (template: UnknownRecord, annotations: UnknownRecord): UnknownRecord =>
  setFieldOrOmitIfEmpty(
    template,
    'metadata',
    setFieldOrOmitIfEmpty(asRecord(template['metadata']), 'annotations', annotations),
  );

const withTemplateContainers = (template: UnknownRecord, containers: readonly UnknownRecord[]): UnknownRecord =>
  setFieldOrOmitIfEmpty(template, 'spec', setFieldOrOmitIfEmpty(asRecord(template['spec']), 'containers', containers));

/**
 * Removes the annotations and variables that `kubectl rollout restart` and Reloader add to a pod template. Two
 * templates that differ only by restarts then compare as equal. A live template that was never restarted is unchanged.
 */
export const withoutRestartMarkers = (template: UnknownRecord): UnknownRecord => {
  const annotations = Object.entries(getTemplateAnnotations(template)).filter(([key]) => !RESTART_ANNOTATIONS.has(key));
  const containers = getTemplateContainers(template).map((container) =>
    setFieldOrOmitIfEmpty(
      container,
      'env',
      asArray(container['env']).filter((variable) => !isReloaderVariable(variable)),
    ),
  );
  return withTemplateContainers(withTemplateAnnotations(template, Object.fromEntries(annotations)), containers);
};

/** Removes the action's own annotation, which marks a new version but is not a setting of the user's. */
export const withoutConfigVersion = (template: UnknownRecord): UnknownRecord => {
  const { [CONFIG_VERSION_ANNOTATION]: _version, ...annotations } = getTemplateAnnotations(template);
  return withTemplateAnnotations(template, annotations);
};

/**
 * Each Reloader variable keeps its index, because reordering `env` changes the pod template and would restart the pods.
 */
const withReloaderVariables = (container: UnknownRecord, live: UnknownRecord | undefined): UnknownRecord => {
  const env = [...asArray(container['env'])];
  const names = new Set(env.map((variable) => asRecord(variable)['name']));
  for (const [index, variable] of asArray(live?.['env']).entries())
    if (isReloaderVariable(variable) && !names.has(asRecord(variable)['name'])) env.splice(index, 0, variable);
  return env.length === asArray(container['env']).length ? container : { ...container, env };
};

/**
 * Copies the annotations and variables that `kubectl rollout restart` and Reloader added to the live pod template into
 * `template`. Values that `template` sets itself are kept.
 */
export const withLiveRestartMarkers = (template: UnknownRecord, live: UnknownRecord): UnknownRecord => {
  const markers = Object.entries(getTemplateAnnotations(live)).filter(([key]) => RESTART_ANNOTATIONS.has(key));
  const annotatedTemplate =
    markers.length === 0
      ? template
      : withTemplateAnnotations(template, { ...Object.fromEntries(markers), ...getTemplateAnnotations(template) });
  if (!getTemplateContainers(live).some(({ env }) => asArray(env).some(isReloaderVariable))) return annotatedTemplate;
  const findLiveContainer = (container: UnknownRecord): UnknownRecord | undefined =>
    getTemplateContainers(live).find(({ name }) => name === container['name']);
  return withTemplateContainers(
    annotatedTemplate,
    getTemplateContainers(template).map((container) => withReloaderVariables(container, findLiveContainer(container))),
  );
};
