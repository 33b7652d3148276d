import type { Catalogue } from '../config/release/routes.ts';
import { DEPLOYMENT } from '../kube/objects/objects.ts';
import { at, type Field, itemsOf, partsOf, type Source, specOf, textAt, wholeOf } from './read/field.ts';
import { named } from './read/sources.ts';
import { becomes, byHand, carried, expression, fatesIn, lost, type Row, remark } from './row.ts';

/** All that a translation may look at. */
export interface World {
  readonly sources: readonly Source[];
  readonly catalogue: Catalogue;
}

export type Tool = 'Flagger' | 'Argo Rollouts' | 'OpenKruise' | 'k8s-deploy';

/** How one workload is released today, field by field. It can only be converted if a row sets `deployment`. */
export interface Release {
  readonly tool: Tool;
  readonly field: Field;
  readonly rows: readonly Row[];
}

/** null: it names a Deployment. */
export const otherWorkload = (reference: Field): Row | null =>
  ['', 'Deployment'].includes(textAt(reference, 'kind'))
    ? null
    : lost(reference, `Only Deployments and Knative Services are supported, not \`${textAt(reference, 'kind')}\`.`);

export const partial = (field: Field, what: string): Row =>
  byHand(field, `The object has no ${what}. If it is a patch, pass the output of \`kustomize build\` in \`from\`.`);

const REPOSITORY = /^[a-z0-9][\w.:/-]*$/;

/** The image that a workflow would build for these pods. */
export const imageRow = (field: Field, template: Field | null, name: string): Row => {
  const containers = template === null ? [] : itemsOf(at(template, 'spec', 'containers'));
  const own = containers.find((one) => textAt(one, 'name') === name) ?? containers[0];
  const found =
    own === undefined
      ? ''
      : textAt(own, 'image')
          .replace(/@.*/, '')
          .replace(/:[^:/]*$/, '');
  const container = own !== undefined && containers.length > 1 ? textAt(own, 'name') : '';
  const isKnown = REPOSITORY.test(found);
  const repository = isKnown ? found : `ghcr.io/${expression('github.repository')}`;
  const image = `${REPOSITORY.test(container) ? `${container}=` : ''}${repository}:${expression('github.sha')}`;
  const row = isKnown
    ? carried(field, '`image`, tagged with the commit SHA.')
    : byHand(field, 'The sources do not name the image. Correct `image` in the workflow.');
  return { ...remark(row), inputs: { image } };
};

/** Of a reference to a Deployment. */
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
  // In the workflow an expression would be evaluated.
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

/** The values by which a release, or the Deployment of this name, selects its pods. */
export const appsOf = (source: Source, deployment: string, { sources }: World): readonly string[] =>
  [source, named(sources, source, DEPLOYMENT, deployment) ?? source]
    .flatMap((one) => partsOf(at(specOf(one), 'selector', 'matchLabels')))
    .map((label) => textAt(label));
