// Warnings about a pod template that the API server accepts, but that has placeholders or a suspect image.

import type { RuleId } from '../../findings/catalog/index.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { imageWarning } from '../hints/image.ts';
import type { Warning } from '../text/tree.ts';
import { quote } from '../text/words.ts';

const MOST_SHOWN = 10;

/** Warnings, each with its next step. `given`: the images of the input `image`, which has its own. Values of the environment are not shown. */
export const templateWarnings = (template: Fields, given: readonly string[]): readonly Warning[] => {
  const podSpec = fieldsOf(template['spec']);
  const containers = [...listOf(podSpec['containers']), ...listOf(podSpec['initContainers'])].map(fieldsOf);
  const as = (rule: RuleId, messages: readonly string[]): readonly Warning[] => messages.map((one) => [rule, one]);
  const images = containers.flatMap(({ image }) => (typeof image !== 'string' || given.includes(image) ? [] : image));
  return [
    ...as(
      'image-name-suspect',
      images.flatMap((image) => imageWarning(image) ?? []),
    ),
    ...as('manifest-env-placeholder', unfilledVariables(containers)),
    ...as('manifest-args-placeholder', containers.flatMap(unfilledArguments)),
    ...as('manifest-env-reference', containers.flatMap(openReferences)),
  ].slice(0, MOST_SHOWN);
};

/** Of GitHub, a shell, Azure Pipelines, `sed`, and a guide. `<b>` and `<root/>` are markup. */
const PLACEHOLDER =
  /\$\{\{|^(?:\$\{\w+\}|\$[A-Z_]+|#\{[\w.]+\}#|__[A-Z_]+__|<<[\w -]+>>|<(?:[A-Z_]{3,}|[A-Za-z]+(?:[-_ ][A-Za-z]+)+)>)$/;

/** Kubernetes fills in `$(NAME)` alone. The app may fill in others itself, so they are no mistake. */
const unfilledVariables = (containers: readonly Fields[]): readonly string[] => {
  const names = containers
    .flatMap((container) => listOf(container['env']).map(fieldsOf))
    .filter(({ value }) => PLACEHOLDER.test(textOf(value) ?? ''))
    .map(({ name }) => quote(String(name)));
  if (names.length === 0) return [];
  return [
    `nothing fills in the placeholder in ${names.slice(0, MOST_SHOWN).join(', ')}, and the pods get it as it stands; replace it in a step before this one, or take the value from a Secret`,
  ];
};

// https://kubernetes.io/docs/tasks/inject-data-application/define-interdependent-environment-variables/

/** A shell would fill them in, and takes its script after `-c`. */
const unfilledArguments = (container: Fields): readonly string[] => {
  const words = [...listOf(container['command']), ...listOf(container['args'])].map(String);
  const name = /\$\{([A-Z][A-Z0-9_]{0,62})\}/.exec(words.join(' '))?.[1];
  if (name === undefined || words.some((word) => /^-[a-z]*c[a-z]*$/.test(word))) return [];
  return [
    `nothing fills in ${quote(`\${${name}}`)} in the arguments of ${quote(String(container['name']))}; for a variable of the container write ${quote(`$(${name})`)}, else replace it in a step before this one`,
  ];
};

/** The kubelet adds them: https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables */
const OF_SERVICES = /_SERVICE_(?:HOST|PORT)|_PORT_\d+_/;

/** What `envFrom` gives is there before all of them. */
const openReferences = (container: Fields): readonly string[] => {
  const env = listOf(container['envFrom']).length > 0 ? [] : listOf(container['env']).map(fieldsOf);
  const first = new Map(env.map(({ name }, index) => [name, index] as const).toReversed());
  return env.flatMap(({ name, value }, index) => {
    const used = [...(textOf(value) ?? '').matchAll(/(?<!\$)\$\(([A-Z][A-Z0-9_]*)\)/g)].map(([, one = '']) => one);
    const open = used.find((one) => (first.get(one) ?? Number.POSITIVE_INFINITY) > index && !OF_SERVICES.test(one));
    if (open === undefined) return [];
    return first.has(open)
      ? `${quote(String(name))} uses ${quote(open)}, which stands below it, so Kubernetes does not fill it in; move that one up`
      : `${quote(String(name))} uses a variable that the container does not have, so Kubernetes leaves its \`$(…)\` as it stands; add that one above it, or replace it in a step before this one`;
  });
};
