import { stripImageTagAndDigest } from '../base/kube/image-name.ts';
import { DEPLOYMENT } from '../base/kube/objects.ts';
import type { AdapterCatalog } from '../config/release/routes.ts';
import { getRootField, getSpecField, type SourceField, type SourceObject } from './read/field.ts';
import { findReferencedSource } from './read/sources.ts';
import { applyFieldMappings, mapDurationToConfig, Row, toActionsExpression } from './row.ts';

/** The source objects and the catalogue of routers that a conversion can use. */
export interface MigrationContext {
  readonly sources: readonly SourceObject[];
  readonly catalog: AdapterCatalog;
}

export type SourceTool = 'Flagger' | 'Argo Rollouts' | 'OpenKruise' | 'k8s-deploy';

/**
 * Describes, field by field, how another tool releases one workload. The release can be converted only if one of the
 * fields yields the `deployment` input.
 */
export interface SourceRelease {
  readonly tool: SourceTool;
  readonly field: SourceField;
  readonly rows: readonly Row[];
}

/** Returns a report row for an unsupported workload kind, or null if the reference is to a Deployment. */
export const checkWorkloadKindSupported = (reference: SourceField): Row | null => {
  const kind = reference.text('kind');
  if (kind === '' || kind === 'Deployment') return null;
  return Row.unsupported(reference, `Only Deployments and Knative Services are supported, not \`${kind}\`.`);
};

export const buildIncompleteObjectRow = (field: SourceField, missingField: string): Row =>
  Row.manual(
    field,
    `The object has no ${missingField}. If it is a patch, pass the output of \`kustomize build\` in \`from\`.`,
  );

const IMAGE_REPOSITORY_PATTERN = /^[a-z0-9][\w.:/-]*$/;

/** Builds the `image` input from the pod template's image repository, tagged with the commit SHA. */
export const buildImageInputRow = (field: SourceField, template: SourceField | null, name: string): Row => {
  const containers = template === null ? [] : template.items('spec', 'containers');
  const mainContainer = containers.find((candidate) => candidate.text('name') === name) ?? containers[0];
  const sourceRepository = mainContainer === undefined ? '' : stripImageTagAndDigest(mainContainer.text('image'));
  const containerName = mainContainer !== undefined && containers.length > 1 ? mainContainer.text('name') : '';
  const isKnown = IMAGE_REPOSITORY_PATTERN.test(sourceRepository);
  const repository = isKnown ? sourceRepository : `ghcr.io/${toActionsExpression('github.repository')}`;
  const image = `${IMAGE_REPOSITORY_PATTERN.test(containerName) ? `${containerName}=` : ''}${repository}:${toActionsExpression('github.sha')}`;
  const row = isKnown
    ? Row.converted(field, '`image`, tagged with the commit SHA.')
    : Row.manual(field, 'The sources do not name the image. Correct `image` in the workflow.');
  return { ...Row.remark(row), addedInputs: { image } };
};

/**
 * Converts a reference to a Deployment, such as `targetRef` or `workloadRef`, to the `deployment` and `image` inputs.
 */
export const convertDeploymentReference = (
  reference: SourceField,
  { sources }: MigrationContext,
  prefix = '',
): readonly Row[] => {
  const name = reference.text('name');
  const deployment = findReferencedSource(sources, reference.source, DEPLOYMENT, name);
  return [
    Row.config(reference.get('name'), { deployment: `${prefix}${name}` }),
    ...applyFieldMappings(reference, [['apiVersion kind', Row.converted, '`deployment`']]),
    buildImageInputRow(
      reference.get('name'),
      deployment === null ? null : getSpecField(deployment).get('template'),
      name,
    ),
  ];
};

export const convertSourceNamespace = (source: SourceObject): Row => {
  const field = getRootField(source).get('metadata', 'namespace');
  const { namespace } = source;
  // A namespace that contains `{` is not copied into the generated workflow, because GitHub Actions could evaluate it
  // as an expression.
  if (namespace === null || namespace.includes('{'))
    return Row.manual(
      field,
      'The object has no namespace. Add `namespace` to the workflow, unless the kubeconfig context already sets it.',
    );
  return { ...Row.converted(field, '`namespace`'), addedInputs: { namespace } };
};

/** Converts `progressDeadlineSeconds` to `ready-timeout`. Flagger and Argo Rollouts both default to 10 minutes. */
export const convertProgressDeadline = (spec: SourceField): readonly Row[] => {
  const deadline = spec.get('progressDeadlineSeconds');
  if (!deadline.isSet()) return [Row.config(deadline, { 'ready-timeout': '10m' })];
  return mapDurationToConfig(deadline, 'ready-timeout');
};

export const buildMissingReferenceRow = (field: SourceField, kind: string, name: string): Row =>
  Row.manual(
    field,
    `Not converted, because the ${kind} \`${name}\` was not found. ${field.source.file === null ? 'Check that it exists and that RBAC allows listing it.' : 'Add its file to `from`, or use `from: cluster`.'}`,
  );

/** Lists the label values in the pod selectors of the source object and of the named Deployment. */
export const listSelectorLabelValues = (
  source: SourceObject,
  deployment: string,
  { sources }: MigrationContext,
): readonly string[] =>
  [source, findReferencedSource(sources, source, DEPLOYMENT, deployment) ?? source]
    .flatMap((workload) => getSpecField(workload).children('selector', 'matchLabels'))
    .map((label) => label.text());
