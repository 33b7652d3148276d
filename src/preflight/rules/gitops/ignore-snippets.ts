// Builds the YAML snippets that make a GitOps tool ignore the fields that a rollout changes.

import { escapePointerSegment } from '../../../base/kube/json-patch.ts';
import { getApiGroup } from '../../../base/kube/objects.ts';
import type { ManagingTool } from '../../../base/kube/owner.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { quoteYamlString } from '../../../base/util/quote.ts';

/**
 * One segment of a field path that the rollout writes, such as `spec` or `[checkout]`. The GitOps ignore snippets are
 * built from these segments. Their text comes from object names and labels that Kubernetes has validated.
 */
type FieldPathToken = { readonly kind: 'field' | 'entries' | 'entry'; readonly text: string };

/**
 * Splits a path such as `spec.rules[0].backendRefs[checkout].weight` into tokens. `[0]` and `[]` select all entries of
 * a list. `[checkout]` selects the entry with that name, and `[destination.host=checkout]` selects by another field.
 */
const tokenizeFieldPath = (field: string): readonly FieldPathToken[] =>
  [...field.matchAll(/([^.[\]]+)|\[([^\]]*)\]/g)].map(([, name, entry = '']): FieldPathToken => {
    if (name !== undefined) return { kind: 'field', text: name };
    return /^\d*$/.test(entry) ? { kind: 'entries', text: entry } : { kind: 'entry', text: entry };
  });

const removeDuplicates = (texts: readonly string[]): readonly string[] => [...new Set(texts)];

/**
 * Builds one jq path that matches the field in every rule, such as `.spec.rules[]?.backendRefs[]? | select(.name ==
 * "checkout") | .weight`.
 */
const toJqPath = (field: string): string => {
  let path = '';
  for (const { kind, text } of tokenizeFieldPath(field)) {
    if (kind === 'entries') {
      path += '[]?';
    } else if (kind === 'entry') {
      const [member = '', value] = text.split('=');
      const [name, expected] = value === undefined ? ['name', member] : [member, value];
      path += `[]? | select(.${name} == ${JSON.stringify(expected)})`;
    } else {
      path += path.endsWith(')') ? ` | .${text}` : `.${text}`;
    }
  }
  return path;
};

/** A JSON Pointer cannot select a list entry by name, so the pointer ends at the list that contains the entry. */
const toJsonPointer = (field: string): string => {
  const tokens = tokenizeFieldPath(field);
  const end = tokens.findIndex(({ kind, text }) => kind === 'entry' || (kind === 'entries' && text === ''));
  return tokens
    .slice(0, end === -1 ? tokens.length : end)
    .map(({ text }) => `/${escapePointerSegment(text)}`)
    .join('');
};

/**
 * Builds the YAML that makes a GitOps tool ignore `fields`, given as router field paths or JSON Pointers. Returns null
 * if there are no fields, or for plain Helm, which never reverts by itself.
 */
export const buildIgnoreSnippet = (owner: ManagingTool, ref: ObjectRef, fields: readonly string[]): string | null => {
  if (fields.length === 0) return null;
  switch (owner.tool) {
    case 'argo-cd':
      return joinLines([...ARGO_CD_NOTE, ...buildArgoCdSnippet(owner, ref, fields)]);
    case 'kustomization':
      return joinLines([
        ...KUSTOMIZATION_NOTE,
        ...buildKustomizationIgnoreSnippet(owner, ref, toUniqueJsonPointers(fields)),
      ]);
    case 'helm-release':
      return joinLines(buildHelmReleaseIgnoreSnippet(owner, ref, toUniqueJsonPointers(fields)));
    case 'config-sync':
      return joinLines(CONFIG_SYNC_SNIPPET);
    case 'helm':
      return null;
  }
};

const joinLines = (texts: readonly string[]): string => texts.join('\n');
const isJsonPointer = (field: string): boolean => field.startsWith('/');
const toUniqueJsonPointers = (fields: readonly string[]): readonly string[] =>
  removeDuplicates(fields.map((field) => (isJsonPointer(field) ? field : toJsonPointer(field))));

const formatOwnerMetadataYaml = ({ name, namespace }: ManagingTool): readonly string[] => {
  if (name === null) return [];
  const lines = ['metadata:', `  name: ${name}`];
  if (namespace !== null) lines.push(`  namespace: ${namespace}`);
  return lines;
};

/**
 * A note for the Argo CD snippet. With RespectIgnoreDifferences, a sync leaves a custom resource's whole list unchanged
 * if a field in it is ignored. Later edits to that list in git are then not applied:
 * https://github.com/argoproj/argo-cd/issues/17694
 */
const ARGO_CD_NOTE = ['# While this is set, a sync does not update these lists. Remove it to change them in git.'];

/**
 * Selects the defaults that the API server adds to most Gateway API rules. With RespectIgnoreDifferences, a sync applies
 * the live rules (`normalizeTargetResources` in controller/sync.go). Their defaults then count as applied and missing
 * from git, so the Application would stay OutOfSync, and self-heal would sync it forever.
 */
const listRouteDefaultJqPaths = (ref: ObjectRef, fields: readonly string[]): readonly string[] => {
  if (!fields.some((field) => /^spec\.rules\[\d*\]\.backendRefs/.test(field))) return [];
  const paths = ['.spec.rules[]?.backendRefs[]? | (.group, .kind, .weight) | select(IN("", "Service", 1))'];
  if (ref.kind === 'HTTPRoute')
    paths.push('.spec.rules[]?.matches | select(. == [{path: {type: "PathPrefix", value: "/"}}])');
  return paths;
};

/**
 * Builds Argo CD's `ignoreDifferences` setting. See https://argo-cd.readthedocs.io/en/stable/user-guide/diffing/ and
 * …/sync-options/#respect-ignore-difference-configs
 */
const buildArgoCdSnippet = (owner: ManagingTool, ref: ObjectRef, fields: readonly string[]): readonly string[] => {
  const jqPaths = removeDuplicates([
    ...fields.filter((field) => !isJsonPointer(field)).map(toJqPath),
    ...listRouteDefaultJqPaths(ref, fields),
  ]);
  const pointers = fields.filter(isJsonPointer);
  const lines = [
    'apiVersion: argoproj.io/v1alpha1',
    'kind: Application',
    ...formatOwnerMetadataYaml(owner),
    'spec:',
    '  ignoreDifferences:',
    `    - group: ${getApiGroup(ref) === '' ? '""' : getApiGroup(ref)}`,
    `      kind: ${ref.kind}`,
    `      name: ${ref.name}`,
    `      namespace: ${ref.namespace}`,
  ];
  const formatListItem = (path: string): string => `        - ${quoteYamlString(path)}`;
  if (jqPaths.length > 0) lines.push('      jqPathExpressions:', ...jqPaths.map(formatListItem));
  if (pointers.length > 0) lines.push('      jsonPointers:', ...pointers.map(formatListItem));
  lines.push('  syncPolicy:', '    syncOptions:', '      - RespectIgnoreDifferences=true');
  return lines;
};

const formatFluxTargetYaml = (ref: ObjectRef, indent: string): readonly string[] => {
  const lines = ['target:'];
  if (getApiGroup(ref) !== '') lines.push(`  group: ${getApiGroup(ref)}`);
  lines.push(`  kind: ${ref.kind}`, `  name: ${ref.name}`, `  namespace: ${ref.namespace}`);
  return lines.map((line) => `${indent}${line}`);
};

const KUSTOMIZATION_NOTE = [
  '# Needs kustomize-controller 1.9 or later. On older versions, annotate the object in git with',
  '# kustomize.toolkit.fluxcd.io/ssa: IfNotPresent (Merge is not enough: these lists have one owner).',
];

/**
 * Builds ignore rules for a Flux Kustomization, which then keeps the values that another tool patched:
 * https://fluxcd.io/flux/components/kustomize/kustomizations/#ignore-rules
 */
const buildKustomizationIgnoreSnippet = (
  owner: ManagingTool,
  ref: ObjectRef,
  pointers: readonly string[],
): readonly string[] => [
  'apiVersion: kustomize.toolkit.fluxcd.io/v1',
  'kind: Kustomization',
  ...formatOwnerMetadataYaml(owner),
  'spec:',
  '  ignore:',
  '    - paths:',
  ...pointers.map((path) => `        - ${quoteYamlString(path)}`),
  ...formatFluxTargetYaml(ref, '      '),
];

/**
 * The annotation that makes Config Sync ignore changes to an object:
 * https://cloud.google.com/kubernetes-engine/config-sync/docs/how-to/ignore-object-mutations
 */
const CONFIG_SYNC_SNIPPET = [
  '# Add this to the object in git. While it is set, changes in git are not applied to the object.',
  'metadata:',
  '  annotations:',
  '    client.lifecycle.config.k8s.io/mutation: ignore',
];

/**
 * Builds drift detection ignore rules for a Flux HelmRelease:
 * https://fluxcd.io/flux/components/helm/helmreleases/#ignore-rules
 */
const buildHelmReleaseIgnoreSnippet = (
  owner: ManagingTool,
  ref: ObjectRef,
  pointers: readonly string[],
): readonly string[] => [
  'apiVersion: helm.toolkit.fluxcd.io/v2',
  'kind: HelmRelease',
  ...formatOwnerMetadataYaml(owner),
  'spec:',
  '  driftDetection:',
  '    ignore:',
  '      - paths:',
  ...pointers.map((path) => `          - ${quoteYamlString(path)}`),
  ...formatFluxTargetYaml(ref, '        '),
];
