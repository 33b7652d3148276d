// Warns about placeholders and suspect images in the pod template of `manifest`.

import { asArray, asRecord, asString, type UnknownRecord } from '../../base/util/shape.ts';
import { findImageWarning } from '../hints/image.ts';
import type { ReportWarning } from '../text/reporter.ts';
import { quoteUserValue } from '../text/words.ts';

const MAX_SHOWN_WARNINGS = 10;

/**
 * Warns about placeholders and suspect images in a pod template. `inputImages` are skipped, because the
 * `image` input has its own warnings. Environment variable values are never shown.
 */
export const warnOfSuspectPodTemplate = (
  template: UnknownRecord,
  inputImages: readonly string[],
  report: ReportWarning,
): void => {
  const podSpec = asRecord(template['spec']);
  const containers = [...asArray(podSpec['containers']), ...asArray(podSpec['initContainers'])].map(asRecord);
  let count = 0;
  const warn: ReportWarning = (rule, message) => {
    count += 1;
    if (count <= MAX_SHOWN_WARNINGS) report(rule, message);
  };
  for (const { image } of containers) {
    const message = typeof image === 'string' && !inputImages.includes(image) ? findImageWarning(image) : null;
    if (message !== null) warn('image-name-suspect', message);
  }
  for (const message of findEnvPlaceholders(containers)) warn('manifest-env-placeholder', message);
  for (const message of containers.flatMap(findArgumentPlaceholders)) warn('manifest-args-placeholder', message);
  for (const message of containers.flatMap(findUnresolvedEnvReferences)) warn('manifest-env-reference', message);
};

/**
 * Matches unsubstituted placeholders in the styles of GitHub Actions, shells, Azure Pipelines, `sed` scripts and
 * tutorials. Markup such as `<b>` or `<root/>` does not match.
 */
const ENV_PLACEHOLDER =
  /\$\{\{|^(?:\$\{\w+\}|\$[A-Z_]+|#\{[\w.]+\}#|__[A-Z_]+__|<<[\w -]+>>|<(?:[A-Z_]{3,}|[A-Za-z]+(?:[-_ ][A-Za-z]+)+)>)$/;

/**
 * Warns about `env` values that are placeholders, because Kubernetes only expands `$(NAME)`. They are not errors,
 * because the app may expand other forms itself.
 */
const findEnvPlaceholders = (containers: readonly UnknownRecord[]): readonly string[] => {
  const names = containers
    .flatMap((container) => asArray(container['env']).map(asRecord))
    .filter(({ value }) => ENV_PLACEHOLDER.test(asString(value) ?? ''))
    .map(({ name }) => quoteUserValue(String(name)));
  if (names.length === 0) return [];
  return [
    `The placeholder in ${names.slice(0, MAX_SHOWN_WARNINGS).join(', ')} is not substituted, so the pods would get it literally. Substitute it beforehand, or read the value from a Secret`,
  ];
};

// The following checks apply the Kubernetes rules for `$(NAME)` references:
// https://kubernetes.io/docs/tasks/inject-data-application/define-interdependent-environment-variables/

/**
 * Warns about `${NAME}` in a container's command or arguments, which Kubernetes does not expand. A command with `-c` is
 * skipped, because it probably runs a shell that does.
 */
const findArgumentPlaceholders = (container: UnknownRecord): readonly string[] => {
  const words = [...asArray(container['command']), ...asArray(container['args'])].map(String);
  const name = /\$\{([A-Z][A-Z0-9_]{0,62})\}/.exec(words.join(' '))?.[1];
  if (name === undefined || words.some((word) => /^-[a-z]*c[a-z]*$/.test(word))) return [];
  return [
    `Kubernetes does not expand ${quoteUserValue(`\${${name}}`)} in the arguments of container ${quoteUserValue(String(container['name']))}. Use ${quoteUserValue(`$(${name})`)} for a container environment variable, or substitute it beforehand`,
  ];
};

/**
 * Matches the environment variables that the kubelet adds for Services:
 * https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables
 */
const SERVICE_ENV_VARIABLE = /_SERVICE_(?:HOST|PORT)|_PORT_\d+_/;

/**
 * Warns about `$(NAME)` references to variables that are undefined or defined later. Containers with `envFrom` are
 * skipped, because it may define any variable before `env`.
 */
const findUnresolvedEnvReferences = (container: UnknownRecord): readonly string[] => {
  if (asArray(container['envFrom']).length > 0) return [];
  const env = asArray(container['env']).map(asRecord);
  const firstIndexByName = new Map(env.map(({ name }, index) => [name, index] as const).toReversed());
  const messages: string[] = [];
  for (const [index, { name, value }] of env.entries()) {
    const referencedNames = [...(asString(value) ?? '').matchAll(/(?<!\$)\$\(([A-Z][A-Z0-9_]*)\)/g)].map(
      ([, variable = '']) => variable,
    );
    const unresolvedName = referencedNames.find(
      (variable) =>
        (firstIndexByName.get(variable) ?? Number.POSITIVE_INFINITY) > index && !SERVICE_ENV_VARIABLE.test(variable),
    );
    if (unresolvedName === undefined) continue;
    const message = firstIndexByName.has(unresolvedName)
      ? `${quoteUserValue(String(name))} refers to ${quoteUserValue(unresolvedName)}, which is defined later, so Kubernetes does not expand it. Define that variable first`
      : `${quoteUserValue(String(name))} refers to an undefined variable, so Kubernetes does not expand its \`$(…)\`. Define the variable first, or substitute it beforehand`;
    messages.push(message);
  }
  return messages;
};
