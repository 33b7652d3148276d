// Finds the names of the settings that a release changes, so that reports can tell two versions of one image apart.

import { listChangedPaths } from '../../base/kube/changed-paths.ts';
import { type ConfigName, isSameConfig, listConfigNames, withConfigCopies } from '../../base/kube/config-names.ts';
import { CONFIG_MAP, type KubeObject, SECRET } from '../../base/kube/objects.ts';
import { createObjectRef } from '../../base/kube/refs.ts';
import { withoutConfigVersion, withoutRestartMarkers } from '../../base/kube/restarts.ts';
import { type ConfigChange, type ConfigChanges, collectConfigChanges } from '../../base/model/config-changes.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import { asArray, asRecord, asString, toCanonicalJson, type UnknownRecord } from '../../base/util/shape.ts';

interface ConfigReadContext {
  readonly cluster: Pick<Cluster, 'read'>;
  readonly namespace: string;
  readonly signal: AbortSignal;
}

/** Compares two pod templates, and the content of each ConfigMap or Secret that the new one reads under a new name. */
export const findConfigChanges = async (
  context: ConfigReadContext,
  before: UnknownRecord,
  after: UnknownRecord,
): Promise<ConfigChanges> => {
  const changes: ConfigChange[] = [];
  let spec = asRecord(before['spec']);
  for (const config of listRenamedConfig(spec, asRecord(after['spec']))) {
    const keys = await compareRenamedConfig(context, config);
    changes.push(...keys);
    // The keys explain the new name, so the references to it are not listed as well.
    if (keys.length > 0) spec = withConfigCopies(spec, [{ ...config, copy: config.newName }]);
  }
  return collectConfigChanges([...changes, ...listPodTemplateChanges({ ...before, spec }, after)]);
};

/** Lists the keys that are added to, changed in or removed from a ConfigMap or Secret. */
export const listChangedConfigKeys = (before: KubeObject | null, after: KubeObject): readonly ConfigChange[] => {
  const readData = (config: KubeObject | null): UnknownRecord => ({
    ...asRecord(config?.['data']),
    ...asRecord(config?.['binaryData']),
  });
  const location = `${after.kind} ${after.metadata.name}`;
  return listDifferingKeys(readData(before), readData(after)).map((key) => ({ location, key }));
};

const listDifferingKeys = (before: UnknownRecord, after: UnknownRecord): readonly string[] =>
  Object.keys({ ...before, ...after })
    .filter((key) => toCanonicalJson(before[key]) !== toCanonicalJson(after[key]))
    .sort();

interface RenamedConfig extends ConfigName {
  readonly newName: string;
}

/**
 * Pairs the references whose names differ only in a suffix. Kustomize's generators append a hash of the content:
 * https://kubernetes.io/docs/tasks/manage-kubernetes-objects/kustomization/#generatoroptions
 */
const listRenamedConfig = (before: UnknownRecord, after: UnknownRecord): readonly RenamedConfig[] => {
  const indexOwnReferences = (spec: UnknownRecord, otherSpec: UnknownRecord): ReadonlyMap<string, ConfigName> => {
    const others = listConfigNames(otherSpec);
    return new Map(
      listConfigNames(spec)
        .filter((config) => !others.some((other) => isSameConfig(config, other)))
        .map((config) => [`${config.kind}/${config.name.replace(/-[^-]+$/, '')}`, config]),
    );
  };
  const added = indexOwnReferences(after, before);
  return [...indexOwnReferences(before, after)].flatMap(([stem, config]) => {
    const newName = added.get(stem)?.name;
    return newName === undefined ? [] : [{ ...config, newName }];
  });
};

/** Returns no keys if either object cannot be read. The changed reference is then reported instead. */
const compareRenamedConfig = async (
  { cluster, namespace, signal }: ConfigReadContext,
  { kind, name, newName }: RenamedConfig,
): Promise<readonly ConfigChange[]> => {
  const isSecret = kind === 'Secret';
  const ref = createObjectRef(isSecret ? SECRET : CONFIG_MAP, namespace, name);
  // Secrets that are not part of the release stay unread. With `nameOnly`, only one from the release's files has data.
  const after = await cluster.read({ ...ref, name: newName, ...(isSecret && { nameOnly: true }) }, signal);
  if (after.kind !== 'ok' || (isSecret && after.value['data'] === undefined)) return [];
  const before = await cluster.read(ref, signal);
  return before.kind === 'ok' ? listChangedConfigKeys(before.value, after.value) : [];
};

const indexByName = (list: unknown): UnknownRecord =>
  Object.fromEntries(asArray(list).map((entry) => [String(asRecord(entry)['name']), entry]));

const listChangedFields = (location: string, before: UnknownRecord, after: UnknownRecord): readonly ConfigChange[] =>
  listChangedPaths(before, after, '').map((path) => ({ location, key: path.replace(/^\./, '') }));

const splitPodTemplate = (template: UnknownRecord): Readonly<Record<'containers' | 'fields', UnknownRecord>> => {
  const { metadata, spec } = withoutConfigVersion(withoutRestartMarkers(template));
  const { labels, annotations } = asRecord(metadata);
  const { containers, initContainers, ...fields } = asRecord(spec);
  return {
    containers: indexByName([...asArray(containers), ...asArray(initContainers)]),
    fields: { ...fields, labels: asRecord(labels), annotations: asRecord(annotations) },
  };
};

/** Lists the differences between two pod templates, except for images and restarts. */
const listPodTemplateChanges = (oldTemplate: UnknownRecord, newTemplate: UnknownRecord): readonly ConfigChange[] => {
  const [before, after] = [splitPodTemplate(oldTemplate), splitPodTemplate(newTemplate)];
  const changes: ConfigChange[] = [];
  for (const name of listDifferingKeys(before.containers, after.containers)) {
    if (Object.hasOwn(before.containers, name) && Object.hasOwn(after.containers, name))
      changes.push(...listContainerChanges(name, asRecord(before.containers[name]), asRecord(after.containers[name])));
    else changes.push({ location: 'pod template', key: `containers[${name}]` });
  }
  return [...changes, ...listChangedFields('pod template', before.fields, after.fields)];
};

const listContainerChanges = (name: string, before: UnknownRecord, after: UnknownRecord): readonly ConfigChange[] => {
  const location = `container ${name}`;
  const variables = listDifferingKeys(indexByName(before['env']), indexByName(after['env']));
  const flags = ['command', 'args'].flatMap((field) =>
    listChangedFlags(field, asArray(before[field]), asArray(after[field])),
  );
  const ignored = { image: null, env: null, command: null, args: null };
  return [
    ...variables.map((key) => ({ location: `env of ${location}`, key })),
    ...flags.map((key) => ({ location, key })),
    ...listChangedFields(location, { ...before, ...ignored }, { ...after, ...ignored }),
  ];
};

/**
 * Any argument may be a secret. A flag is therefore named only if both versions have `--name=` at the same position.
 * Other changes are reported as `field`.
 */
const listChangedFlags = (field: string, before: readonly unknown[], after: readonly unknown[]): readonly string[] => {
  if (before.length !== after.length) return [field];
  const readFlag = (argument: unknown): string | undefined =>
    /^--[a-z][\w.-]*(?==)/.exec(asString(argument) ?? '')?.[0];
  const names = new Set<string>();
  for (const [index, argument] of after.entries()) {
    if (argument === before[index]) continue;
    const flag = readFlag(argument);
    names.add(flag !== undefined && flag === readFlag(before[index]) ? flag : field);
  }
  return [...names];
};
