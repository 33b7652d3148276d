// Sets the route of a Knative Service, and rejects the inputs that need a Deployment.

import type { RouteChoice, Spec } from '../../base/model/spec.ts';
import type { InputName } from '../inputs/inputs.ts';
import type { ParsedInputs } from '../parsed-inputs.ts';
import { type ConfigReader, locateInput, rejectInputIfSet } from '../reader/fields.ts';
import { readNonDeploymentKind } from '../reader/object-names.ts';
import { quoteUserValue } from '../text/words.ts';

/** The short kind of a Knative Service, as written in both the `deployment` and `route` inputs. */
const KNATIVE_SERVICE_KIND = 'ksvc';

/** Inputs that only apply to Deployments, each with the reason why a Knative Service does not support it. */
const DEPLOYMENT_ONLY_INPUTS: readonly (readonly [name: InputName, reason: string])[] = [
  ['canary-deployment', 'it manages its own revisions'],
  ['service', 'it splits traffic with its own `spec.traffic`'],
  ['manifest', 'it can only be released with `image`'],
  ['copy', 'its controller creates the revisions'],
  ['load', 'its pods scale to zero without users'],
];

const rejectDeploymentOnlyInputs = (
  reader: ConfigReader,
  { policy, clusterOptions }: ParsedInputs,
  workloadTitle: string,
): void => {
  for (const [name, reason] of DEPLOYMENT_ONLY_INPUTS)
    rejectInputIfSet(reader, name, `This input is not supported for a ${workloadTitle}, because ${reason}. Remove it`);
  if (policy.until !== null && policy.until.kind !== 'weight')
    reader.report(
      locateInput(reader, 'until'),
      `\`until: ${policy.until.kind}\` is not supported for a ${workloadTitle}, because starting its canary already changes it. Use a weight`,
    );
  if (clusterOptions.promoteAt === 'last-step')
    reader.report(
      locateInput(reader, 'promote-at'),
      `This input is not supported for a ${workloadTitle}, because the canary revision becomes stable. Remove it`,
    );
};

const isWorkloadItsOwnRoute = (route: RouteChoice | null, name: string | null): boolean =>
  route === null ||
  (route.kind === 'objects' &&
    route.routes.every((routeRef) => routeRef.kind === KNATIVE_SERVICE_KIND && routeRef.name === name));

/**
 * Returns the `workloadAdapter` and `route` of a Knative Service, which splits its own traffic and so is its own route.
 * Reports inputs that conflict with that. Returns an empty object for a Deployment.
 */
export const resolveKnativeRoute = (
  reader: ConfigReader,
  inputs: ParsedInputs,
  command: Spec['command'],
  name: string | null,
): Partial<Pick<Spec, 'workloadAdapter' | 'route'>> => {
  const workloadKind = readNonDeploymentKind(reader);
  const { route } = inputs;
  const place = locateInput(reader, 'route');
  if (workloadKind?.adapterName === undefined) {
    if (route?.kind === 'objects' && route.routes.some(({ kind }) => kind === KNATIVE_SERVICE_KIND))
      reader.report(
        place,
        'A Knative Service only routes to its own revisions. Release it with `deployment: ksvc/NAME`',
      );
    return {};
  }
  rejectDeploymentOnlyInputs(reader, inputs, workloadKind.title);
  if (command === 'rollback')
    reader.report(
      locateInput(reader, 'command'),
      '`rollback` only supports Deployments. Use `run` with the previous image',
    );
  if (!isWorkloadItsOwnRoute(route, name))
    reader.report(
      place,
      `A ${workloadKind.title} splits its own traffic. Remove \`route\`, or set it to ${quoteUserValue(`${KNATIVE_SERVICE_KIND}/${name}`)}`,
    );
  return {
    workloadAdapter: workloadKind.adapterName,
    route: { kind: 'objects', routes: [{ kind: KNATIVE_SERVICE_KIND, name: name ?? '' }] },
  };
};
