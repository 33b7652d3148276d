import { type Finding, finding } from '../../findings/finding.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import { type KubeObject, listIn, listRef, type ObjectCache } from '../../kube/objects/objects.ts';
import type { Subsets } from '../../rollout/model/plan.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { carries, hasService } from './canary/destination-rules.ts';
import { othersBehind, sharedServiceFindings } from './find-service.ts';
import type { Discovery } from './read/discovery.ts';
import { type Deployment, items, plain, texts } from './read/shape.ts';

export interface Sharing {
  /** Absent: the Service is stable's alone, or a finding refuses it. */
  readonly subsets?: Subsets;
  readonly findings: readonly Finding[];
}

const BY_PODS =
  "Select metrics by `{{pods}}` or `{{deployment}}`: by `{{service}}` the others would count as stable's.";

/** Where the versions have subsets, the others are neither workers nor idle: what is missing is the route by them. */
const withSubset = (refusal: Finding, { request }: Discovery, { own }: Subsets): Finding =>
  request.unit === 'pods'
    ? refusal
    : {
        ...refusal,
        advice: `Let a VirtualService send the requests by subsets, and name it with \`route\`: then only what goes to \`subset: ${plain(own[0] ?? '')}\` is split. For another router, give these pods a Service of their own.`,
      };

/** A Service with the pods of others is served where the router sends by subsets, and one of these is stable's alone. */
export const sharingOf = (
  seen: ObjectCache,
  survey: Discovery,
  stable: Deployment,
  service: KubeObject | null,
): Sharing => {
  if (service === null) return { findings: [] };
  const refusals = sharedServiceFindings(survey, stable, service);
  const { bySubsets, canaryDeployment, namespace } = survey.request;
  const mayServe = refusals.length > 0 && canaryDeployment === null;
  const subsets = mayServe ? subsetsOf(seen, survey, stable, service) : null;
  if (subsets === null) return { findings: refusals };
  if (bySubsets !== true) return { findings: refusals.map((one) => withSubset(one, survey, subsets)) };
  const where = `Service ${namespace}/${service.metadata.name}`;
  const message = `${where} has the pods of others too: only what is sent to the subset ${plain(subsets.own.join(', '))} is split.`;
  const advice = survey.request.metricsByService === true ? BY_PODS : null;
  return { subsets, findings: [finding('service-split-by-subset', where, message, advice)] };
};

/** https://istio.io/latest/docs/reference/config/networking/destination-rule/#Subset */
const subsetsOf = (seen: ObjectCache, survey: Discovery, stable: Deployment, service: KubeObject): Subsets | null => {
  const { namespace } = survey.request;
  const { others, strays } = othersBehind(survey, stable, service);
  const strangers = [...others.map(({ labels }) => labels), ...strays.map(({ metadata }) => metadata.labels ?? {})];
  const all = listIn(seen, listRef(COPIED.DestinationRule, namespace))
    .filter((rule) => hasService(rule, service.metadata.name, namespace))
    .flatMap((rule) => items(fieldsOf(rule['spec'])['subsets']))
    .map(({ name, labels }) => ({ name: textOf(name) ?? '', labels: texts(labels) }));
  // Several rules may define one name, each for other callers.
  const named = (holds: (labels: Subsets['labels']) => boolean): readonly string[] =>
    [...new Set(all.map(({ name }) => name))].filter((name) =>
      all.every((one) => one.name !== name || holds(one.labels)),
    );
  const own = named((labels) => carries(stable.labels, labels) && !strangers.some((pod) => carries(pod, labels)));
  const first = all.find(({ name }) => own.includes(name));
  if (first === undefined) return null;
  return { own, foreign: named((labels) => !carries(stable.labels, labels)), labels: first.labels };
};
