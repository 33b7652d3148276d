import type { Catalogue } from '../config/release/routes.ts';
import { DEPLOYMENT } from '../kube/objects/objects.ts';
import { at, type Field, itemsOf, partsOf, type Source, specOf, textAt, wholeOf } from './read/field.ts';
import { named } from './read/sources.ts';
import { becomes, byHand, carried, expression, fatesIn, lost, type Row, remark } from './row.ts';

/** The source objects and the catalogue of routers that a conversion can use. */
export interface World {
  readonly sources: readonly Source[];
  readonly catalogue: Catalogue;
}

export type Tool = 'Flagger' | 'Argo Rollouts' | 'OpenKruise' | 'k8s-deploy';

/**
 * Describes, field by field, how another tool releases one workload. The release can be converted only if a row sets
 * `deployment`.
 */
export interface Release {
  readonly tool: Tool;
  readonly field: Field;
  readonly rows: readonly Row[];
}

/** Returns a report row for an unsupported workload kind, or null if the reference is to a Deployment. */
export const otherWorkload = (reference: Field): Row | null =>
  ['', 'Deployment'].includes(textAt(reference, 'kind'))
    ? null
    : lost(reference, `Only Deployments and Knative Services are supported, not \`${textAt(reference, 'kind')}\`.`);

export const partial = (field: Field, missingField: string): Row =>
  byHand(
    field,
    `The object has no ${missingField}. If it is a patch, pass the output of \`kustomize build\` in \`from\`.`,
  );

const IMAGE_REPOSITORY_PATTERN = /^[a-z0-9][\w.:/-]*$/;

/** Builds the `image` input from the pod template's image repository, tagged with the commit SHA. */
export const imageRow = (field: Field, template: Field | null, name: string): Row => {
  const containers = template === null ? [] : itemsOf(at(template, 'spec', 'containers'));
  const mainContainer = containers.find((candidate) => textAt(candidate, 'name') === name) ?? containers[0];
  const sourceRepository =
    mainContainer === undefined
      ? ''
      : textAt(mainContainer, 'image')
          .replace(/@.*/, '')
          .replace(/:[^:/]*$/, '');
  const containerName = mainContainer !== undefined && containers.length > 1 ? textAt(mainContainer, 'name') : '';
  const isKnown = IMAGE_REPOSITORY_PATTERN.test(sourceRepository);
  const repository = isKnown ? sourceRepository : `ghcr.io/${expression('github.repository')}`;
  const image = `${IMAGE_REPOSITORY_PATTERN.test(containerName) ? `${containerName}=` : ''}${repository}:${expression('github.sha')}`;
  const row = isKnown
    ? carried(field, '`image`, tagged with the commit SHA.')
    : byHand(field, 'The sources do not name the image. Correct `image` in the workflow.');
  return { ...remark(row), inputs: { image } };
};

/**
 * Converts a reference to a Deployment, such as `targetRef` or `workloadRef`, to the `deployment` and `image` inputs.
 */
export const deploymentRows = (reference: Field, { sources }: World, prefix = ''): readonly Row[] => {
  const name = textAt(reference, 'name');
  const deployment = named(sources, reference.source, DEPLOYMENT, name);
  return [
    becomes(at(reference, 'name'), { deployment: `${prefix}${name}` }),
    ...fatesIn(reference, [['apiVersion kind', carried, '`deployment`']]),
    imageRow(at(reference, 'name'), deployment === null ? null : at(specOf(deployment), 'template'), name),
  ];
};

export const namespaceRow = (source: Source): Row => {
  const field = at(wholeOf(source), 'metadata', 'namespace');
  const { namespace } = source;
  // A namespace with a brace is not copied, because the workflow could evaluate it as an expression.
  return namespace === null || namespace.includes('{')
    ? byHand(
        field,
        'The object has no namespace. Add `namespace` to the workflow, unless the kubeconfig context already sets it.',
      )
    : { ...carried(field, '`namespace`'), inputs: { namespace } };
};

export const notRead = (field: Field, kind: string, name: string): Row =>
  byHand(
    field,
    `Not converted, because the ${kind} \`${name}\` was not found. ${field.source.file === null ? 'Check that it exists and that RBAC allows listing it.' : 'Add its file to `from`, or use `from: cluster`.'}`,
  );

/** Lists the label values in the pod selectors of the source object and of the named Deployment. */
export const appsOf = (source: Source, deployment: string, { sources }: World): readonly string[] =>
  [source, named(sources, source, DEPLOYMENT, deployment) ?? source]
    .flatMap((workload) => partsOf(at(specOf(workload), 'selector', 'matchLabels')))
    .map((label) => textAt(label));
