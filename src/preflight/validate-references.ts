import { distance } from 'fastest-levenshtein';
import { type Finding, finding } from '../findings/finding.ts';
import { asKind } from '../kube/objects/built-in.ts';
import { CONFIG_MAP, type KubeObject, listRef, objectRef, type Permission, SECRET } from '../kube/objects/objects.ts';
import { type Reference, referencesOf } from '../kube/objects/references.ts';
import type { CallResult, Cluster } from '../ports/cluster.ts';
import type { Manifest, ManifestObject, Spec } from '../rollout/model/spec.ts';
import { podStartWarnings } from '../rules/cluster/manifest-pods.ts';
import { fieldsOf, listOf } from '../util/shape.ts';
import type { Json } from '../util/units.ts';
import { checkOthers } from './other-resources.ts';

export interface CheckedTemplate {
  readonly namespace: string;
  readonly template: Json;
  /** Where the template comes from; null: it is the one that stable had before. */
  readonly manifest: Manifest | null;
}

const TYPES = { ConfigMap: CONFIG_MAP, Secret: SECRET } as const;
/** Beyond it the rest is reported as not checked. */
const MOST = 100;

type Answer = { readonly reference: Reference; readonly answer: CallResult<KubeObject> };

/** Whether the ConfigMaps and Secrets that a pod template names are there. Of Secrets only the names are asked for. */
export const checkReferences = async (
  cluster: Cluster,
  checked: CheckedTemplate,
  signal: AbortSignal,
): Promise<readonly Finding[]> => {
  const references = referencesOf(checked.template);
  const answers = await Promise.all(
    references.slice(0, MOST).map(async (reference): Promise<Answer> => {
      const ref = objectRef(TYPES[reference.kind], checked.namespace, reference.name);
      const readRef = reference.kind === 'Secret' ? { ...ref, nameOnly: true as const } : ref;
      return { reference, answer: await cluster.read(readRef, signal) };
    }),
  );
  const missing = answers.filter(({ answer }) => answer.kind === 'missing').map(({ reference }) => reference);
  const unread = answers.filter(({ answer }) => answer.kind !== 'missing' && answer.kind !== 'ok');
  return [
    ...(await missingFindings(cluster, checked, missing, signal)),
    ...answers.flatMap((one) => keyFindings(one, checked)),
    // A rollback should be fast, and the previous version's pods had these objects.
    ...notChecked(
      checked.manifest === null ? [] : [...unread.map(({ reference }) => reference), ...references.slice(MOST)],
    ),
  ];
};

const whereOf = ({ manifest }: CheckedTemplate): string => manifest?.file ?? 'the previous version';

const codeOf = ({ manifest }: CheckedTemplate): Pick<Finding, 'code'> => ({
  code: manifest === null ? 'refused-by-cluster' : 'invalid-config',
});

const missingFindings = async (
  cluster: Cluster,
  checked: CheckedTemplate,
  missing: readonly Reference[],
  signal: AbortSignal,
): Promise<readonly Finding[]> => {
  const kinds = [...new Set(missing.map(({ kind }) => kind))];
  const names = new Map(
    await Promise.all(
      kinds.map(async (kind) => {
        const listed = await cluster.list({ ...listRef(TYPES[kind], checked.namespace), nameOnly: true }, signal);
        return [kind, listed.kind === 'ok' ? listed.value.map(({ metadata }) => metadata.name) : []] as const;
      }),
    ),
  );
  return missing.map((reference) => {
    const { kind, name, where } = reference;
    if (kind === 'Secret' && syncsSecrets(checked.template)) return mayBeSynced(reference, checked);
    return finding(
      'reference-missing',
      `${whereOf(checked)}: ${where}`,
      `${kind} ${checked.namespace}/${name} does not exist, and the new version's pods cannot start without it.`,
      adviceFor(reference, checked, names.get(kind) ?? []),
      codeOf(checked),
    );
  });
};

/**
 * The Secrets Store CSI driver creates a synced Secret only when a pod mounts its volume (secrets-store-csi-driver at 02f84b4,
 * docs/book/src/topics/sync-as-kubernetes-secret.md).
 */
const syncsSecrets = (template: Json): boolean =>
  listOf(fieldsOf(fieldsOf(template)['spec'])['volumes']).some(
    (volume) => fieldsOf(fieldsOf(volume)['csi'])['driver'] === 'secrets-store.csi.k8s.io',
  );

const mayBeSynced = ({ name, where }: Reference, checked: CheckedTemplate): Finding =>
  finding(
    'reference-csi-secret',
    `${whereOf(checked)}: ${where}`,
    `Secret ${checked.namespace}/${name} does not exist yet. The Secrets Store CSI driver may create it when the first pod starts.`,
    "If it is not in the SecretProviderClass's `secretObjects`, create it before the release.",
    codeOf(checked),
  );

const applyFirst = ({ file }: Manifest, { line }: ManifestObject): string =>
  `It is defined in ${file} on line ${line}. Apply it before the release, because only the Deployment is taken from that file.`;

/** Admission refuses a pod whose ServiceAccount or PriorityClass is not there yet, and names it. */
export const withPlaceInFile = (found: Finding, manifest: Manifest | null): Finding => {
  const said = found.message.toLowerCase();
  const written = manifest?.others.find(({ kind, name }) =>
    [` "${name}" not found`, ` with name ${name} was found`].some((end) => said.includes(kind.toLowerCase() + end)),
  );
  return manifest === null || written === undefined ? found : { ...found, advice: applyFirst(manifest, written) };
};

const adviceFor = ({ kind, name }: Reference, { manifest }: CheckedTemplate, names: readonly string[]): string => {
  const written = manifest?.others.find((other) => other.kind === kind && other.name === name);
  if (manifest !== null && written !== undefined) return applyFirst(manifest, written);
  const inFile = manifest?.others.filter((other) => other.kind === kind).map((other) => other.name) ?? [];
  const near =
    nearest(name, names) ??
    [...inFile, ...names].find((other) => isWithin(name, other) || isWithin(other, name)) ??
    null;
  const hint = near === null ? '' : ` Did you mean ${near}?`;
  return `Create it before the release, or mark it \`optional: true\`.${hint}`;
};

/** Kustomize adds a hash or a prefix, Helm the name of the release. */
const isWithin = (part: string, name: string): boolean => `-${name}-`.includes(`-${part}-`);

const nearest = (name: string, names: readonly string[]): string | null => {
  const [best] = names
    .map((other) => ({ other, steps: distance(name, other) }))
    .sort((one, other) => one.steps - other.steps);
  return best === undefined || best.steps > Math.max(1, Math.floor(name.length / 3)) ? null : best.other;
};

/** Of ConfigMaps only: the keys of a Secret are not read. */
const keyFindings = ({ reference, answer }: Answer, checked: CheckedTemplate): readonly Finding[] => {
  if (answer.kind !== 'ok' || reference.kind === 'Secret') return [];
  const { data, binaryData } = asKind('ConfigMap', answer.value);
  const known = Object.keys({ ...data, ...binaryData });
  const lacking = reference.keys.filter((key) => !known.includes(key));
  if (lacking.length === 0) return [];
  const near = nearest(lacking[0] ?? '', known);
  return [
    finding(
      'reference-key-missing',
      `${whereOf(checked)}: ${reference.where}`,
      `ConfigMap ${checked.namespace}/${reference.name} has no key ${lacking.join(', ')}, and the new version's pods cannot start without it.`,
      near === null ? `Available keys: ${known.slice(0, 10).join(', ') || 'none'}.` : `Did you mean ${near}?`,
      codeOf(checked),
    ),
  ];
};

const notChecked = (references: readonly Reference[]): readonly Finding[] => {
  if (references.length === 0) return [];
  const names = references.slice(0, 10).map(({ kind, name }) => `${kind} ${name}`);
  const more = references.length > names.length ? `, and ${references.length - names.length} more` : '';
  return [
    finding(
      'reference-unchecked',
      'cluster',
      `Could not check that these objects exist, because they cannot be read: ${names.join(', ')}${more}.`,
      'Grant `get` on them. For Secrets, only the metadata is requested.',
    ),
  ];
};

export interface TemplateInput {
  readonly cluster: Cluster;
  readonly spec: Pick<Spec, 'manifest'>;
  readonly namespace: string;
  readonly signal: AbortSignal;
}

/** What a whole pod template needs beside it, and, of a manifest, what else is in it. */
export const checkTemplate = async (
  { cluster, spec: { manifest }, namespace, signal }: TemplateInput,
  template: Json,
): Promise<readonly Finding[]> => {
  const [references, others] = await Promise.all([
    checkReferences(cluster, { namespace, template, manifest }, signal),
    manifest === null ? [] : checkOthers(cluster, namespace, manifest, signal),
  ]);
  return [...(manifest === null ? [] : podStartWarnings(manifest)), ...references, ...others];
};

/** For releases with `manifest`. Optional, because unreadable references are reported. */
export const REFERENCE_PERMISSIONS: readonly Permission[] = [
  {
    group: '',
    resource: 'secrets',
    verbs: [],
    optional: ['get'],
    why: "check that the manifest's Secrets exist (metadata only)",
  },
];
