import { distance } from 'fastest-levenshtein';
import { type Finding, type ReportFinding, reportTo } from '../../base/findings/finding.ts';
import { asBuiltInKind } from '../../base/kube/built-in.ts';
import { CONFIG_MAP, type KubeObject, type Permission, SECRET } from '../../base/kube/objects.ts';
import { type ConfigReference, listRequiredConfigReferences } from '../../base/kube/references.ts';
import { createListRef, createObjectRef } from '../../base/kube/refs.ts';
import type { Manifest, ManifestObject, Spec } from '../../base/model/spec.ts';
import type { CallResult, Cluster } from '../../base/ports/cluster.ts';
import { asArray, asRecord } from '../../base/util/shape.ts';
import type { Json } from '../../base/util/units.ts';
import { checkPodStartProblems } from '../rules/cluster/manifest-pods.ts';
import { checkUnreleasedManifestObjects } from './other-resources.ts';

export interface TemplateSource {
  readonly namespace: string;
  readonly podTemplate: Json;
  /** The manifest that the pod template comes from, or null if it is stable's previous template. */
  readonly manifest: Manifest | null;
}

const REFERENCE_KINDS = { ConfigMap: CONFIG_MAP, Secret: SECRET } as const;
/** References beyond this limit are reported as not checked. */
const MAX_CHECKED_REFERENCES = 100;

type ReferenceLookup = { readonly reference: ConfigReference; readonly response: CallResult<KubeObject> };

/**
 * Checks that every ConfigMap and Secret required by a pod template exists. For Secrets, only the metadata is
 * requested.
 */
export const checkConfigReferences = async (
  cluster: Cluster,
  source: TemplateSource,
  signal: AbortSignal,
  report: ReportFinding,
): Promise<void> => {
  const references = listRequiredConfigReferences(source.podTemplate);
  const lookups = await Promise.all(
    references.slice(0, MAX_CHECKED_REFERENCES).map(async (reference): Promise<ReferenceLookup> => {
      const ref = createObjectRef(REFERENCE_KINDS[reference.kind], source.namespace, reference.name);
      const readRef = reference.kind === 'Secret' ? { ...ref, nameOnly: true as const } : ref;
      return { reference, response: await cluster.read(readRef, signal) };
    }),
  );
  const missing = lookups.filter(({ response }) => response.kind === 'missing').map(({ reference }) => reference);
  const unreadableLookups = lookups.filter(({ response }) => response.kind !== 'missing' && response.kind !== 'ok');
  await reportMissingReferences(cluster, source, missing, signal, report);
  for (const lookup of lookups) checkConfigMapKeys(lookup, source, report);
  // For `command: rollback`, which should be fast, ConfigMaps and Secrets that could not be checked are not reported.
  // The previous version's pods already ran with them.
  if (source.manifest === null) return;
  const uncheckedReferences = [
    ...unreadableLookups.map(({ reference }) => reference),
    ...references.slice(MAX_CHECKED_REFERENCES),
  ];
  reportUncheckedReferences(uncheckedReferences, report);
};

const aboutReference = (
  { fieldPath }: ConfigReference,
  { manifest }: TemplateSource,
): Pick<Finding, 'where' | 'code'> => ({
  where: `${manifest?.file ?? 'the previous version'}: ${fieldPath}`,
  code: manifest === null ? 'refused-by-cluster' : 'invalid-config',
});

const reportMissingReferences = async (
  cluster: Cluster,
  source: TemplateSource,
  missing: readonly ConfigReference[],
  signal: AbortSignal,
  report: ReportFinding,
): Promise<void> => {
  const kinds = [...new Set(missing.map(({ kind }) => kind))];
  const names = new Map(
    await Promise.all(
      kinds.map(async (kind) => {
        const response = await cluster.list(
          { ...createListRef(REFERENCE_KINDS[kind], source.namespace), nameOnly: true },
          signal,
        );
        return [kind, response.kind === 'ok' ? response.value.map(({ metadata }) => metadata.name) : []] as const;
      }),
    ),
  );
  for (const reference of missing) {
    const { kind, name } = reference;
    if (kind === 'Secret' && usesSecretsStoreCsi(source.podTemplate)) {
      const message = `Secret ${source.namespace}/${name} does not exist yet. The Secrets Store CSI driver may create it when the first pod starts.`;
      const advice = "If it is not in the SecretProviderClass's `secretObjects`, create it before the release.";
      report('reference-csi-secret', { ...aboutReference(reference, source), message, advice });
    } else {
      const message = `${kind} ${source.namespace}/${name} does not exist, and the new version's pods cannot start without it.`;
      const advice = formatMissingReferenceAdvice(reference, source, names.get(kind) ?? []);
      report('reference-missing', { ...aboutReference(reference, source), message, advice });
    }
  }
};

/**
 * The Secrets Store CSI driver creates a synced Secret only when a pod mounts its volume (secrets-store-csi-driver at
 * 02f84b4, docs/book/src/topics/sync-as-kubernetes-secret.md).
 */
const usesSecretsStoreCsi = (template: Json): boolean =>
  asArray(asRecord(asRecord(template)['spec'])['volumes']).some(
    (volume) => asRecord(asRecord(volume)['csi'])['driver'] === 'secrets-store.csi.k8s.io',
  );

const formatApplyBeforeReleaseAdvice = ({ file }: Manifest, { line }: ManifestObject): string =>
  `It is defined in ${file} on line ${line}. Apply it before the release, because only the Deployment is taken from that file.`;

/**
 * Adds advice to an admission error about a missing object, if the manifest defines that object. The advice gives the
 * object's line in the manifest. This happens for a ServiceAccount or PriorityClass that has not been applied yet.
 */
export const withManifestLocationAdvice = (admissionFinding: Finding, manifest: Manifest | null): Finding => {
  const lowerCaseMessage = admissionFinding.message.toLowerCase();
  const manifestObject = manifest?.otherObjects.find(({ kind, name }) =>
    [` "${name}" not found`, ` with name ${name} was found`].some((suffix) =>
      lowerCaseMessage.includes(kind.toLowerCase() + suffix),
    ),
  );
  return manifest === null || manifestObject === undefined
    ? admissionFinding
    : { ...admissionFinding, advice: formatApplyBeforeReleaseAdvice(manifest, manifestObject) };
};

const formatMissingReferenceAdvice = (
  { kind, name }: ConfigReference,
  { manifest }: TemplateSource,
  names: readonly string[],
): string => {
  const manifestObject = manifest?.otherObjects.find((other) => other.kind === kind && other.name === name);
  if (manifest !== null && manifestObject !== undefined)
    return formatApplyBeforeReleaseAdvice(manifest, manifestObject);
  const manifestNames = manifest?.otherObjects.filter((other) => other.kind === kind).map((other) => other.name) ?? [];
  const similarName =
    findSimilarName(name, names) ??
    [...manifestNames, ...names].find(
      (other) => isDashSeparatedPartOfName(name, other) || isDashSeparatedPartOfName(other, name),
    ) ??
    null;
  const hint = similarName === null ? '' : ` Did you mean ${similarName}?`;
  return `Create it before the release, or mark it \`optional: true\`.${hint}`;
};

/**
 * True if `part` appears in `name` as whole dash-separated words. This finds a renamed object to suggest, because
 * Kustomize adds a hash or a prefix to names, and Helm adds the release name.
 */
const isDashSeparatedPartOfName = (part: string, name: string): boolean => `-${name}-`.includes(`-${part}-`);

const findSimilarName = (name: string, names: readonly string[]): string | null => {
  const [best] = names.map((other) => ({ other, steps: distance(name, other) })).sort((a, b) => a.steps - b.steps);
  return best === undefined || best.steps > Math.max(1, Math.floor(name.length / 3)) ? null : best.other;
};

/** Reports referenced keys that a ConfigMap lacks. Secrets are skipped, because their keys are never read. */
const checkConfigMapKeys = (
  { reference, response }: ReferenceLookup,
  source: TemplateSource,
  report: ReportFinding,
): void => {
  if (response.kind !== 'ok' || reference.kind === 'Secret') return;
  const { data, binaryData } = asBuiltInKind('ConfigMap', response.value);
  const existingKeys = Object.keys({ ...data, ...binaryData });
  const missingKeys = reference.requiredKeys.filter((key) => !existingKeys.includes(key));
  if (missingKeys.length === 0) return;
  const similarName = findSimilarName(missingKeys[0] ?? '', existingKeys);
  const message = `ConfigMap ${source.namespace}/${reference.name} has no key ${missingKeys.join(', ')}, and the new version's pods cannot start without it.`;
  const advice =
    similarName === null
      ? `Available keys: ${existingKeys.slice(0, 10).join(', ') || 'none'}.`
      : `Did you mean ${similarName}?`;
  report('reference-key-missing', { ...aboutReference(reference, source), message, advice });
};

const reportUncheckedReferences = (references: readonly ConfigReference[], report: ReportFinding): void => {
  if (references.length === 0) return;
  const names = references.slice(0, 10).map(({ kind, name }) => `${kind} ${name}`);
  const omittedText = references.length > names.length ? `, and ${references.length - names.length} more` : '';
  const message = `Could not check that these objects exist, because they cannot be read: ${names.join(', ')}${omittedText}.`;
  const advice = 'Grant `get` on them. For Secrets, only the metadata is requested.';
  report('reference-unchecked', { where: 'cluster', message, advice });
};

export interface TemplateCheckInput {
  readonly cluster: Cluster;
  readonly spec: Pick<Spec, 'manifest'>;
  readonly namespace: string;
  readonly signal: AbortSignal;
}

/**
 * Checks the ConfigMaps and Secrets that a pod template references. With the `manifest` input, also checks for settings
 * that keep pods from starting, and for other objects in the file, which the rollout does not apply.
 */
export const checkPodTemplate = async (
  { cluster, spec: { manifest }, namespace, signal }: TemplateCheckInput,
  podTemplate: Json,
  report: ReportFinding,
): Promise<void> => {
  const source = { namespace, podTemplate, manifest };
  if (manifest === null) return checkConfigReferences(cluster, source, signal, report);
  checkPodStartProblems(manifest, report);
  // The two checks run concurrently, so the findings of the second are held back to keep the order fixed.
  const objectFindings: Finding[] = [];
  await Promise.all([
    checkConfigReferences(cluster, source, signal, report),
    checkUnreleasedManifestObjects(cluster, namespace, manifest, signal, reportTo(objectFindings)),
  ]);
  for (const finding of objectFindings) report(finding.rule, finding);
};

/**
 * The RBAC permissions for checking the Secrets that a `manifest` references. They are optional, because an unreadable
 * Secret is only reported as not checked.
 */
export const REFERENCE_PERMISSIONS: readonly Permission[] = [
  {
    group: '',
    resource: 'secrets',
    verbs: [],
    optional: ['get'],
    why: "check that the manifest's Secrets exist (metadata only)",
  },
];
