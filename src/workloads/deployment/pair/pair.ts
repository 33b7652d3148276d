import { type Finding, finding } from '../../../findings/finding.ts';
import { fitName } from '../../../kube/objects/fencing-tokens.ts';
import { MANAGED_BY, MANAGER } from '../../../kube/objects/managed.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import type { Pair } from '../../../rollout/model/plan.ts';
import { type Discovery, isLeaving, isOfRollout, podsOf } from '../read/discovery.ts';
import { canaryServiceName, LABEL_LIMIT } from '../read/labels.ts';
import { matches, selects } from '../read/selectors.ts';
import type { Deployment } from '../read/shape.ts';
import type { Version } from '../version/version.ts';
import { missingPair, pairFindings, pairWhere, some } from './pair-checks.ts';
import { pairServiceSelector } from './pair-plan.ts';

type Labels = Readonly<Record<string, string>>;

/** The user's own canary Deployment, as far as the target needs it. */
export interface Adopted {
  readonly pair: Pair;
  /** Labels that tell its pods from stable's, with its values. */
  readonly relabel: Labels;
  readonly canaryService: string | null;
}

interface Adoption {
  /** null: it cannot be the canary, and findings say why. */
  readonly adopted: Adopted | null;
  readonly findings: readonly Finding[];
}

const differing = (labels: Labels, from: Labels): Labels =>
  Object.fromEntries(Object.entries(labels).filter(([key, value]) => from[key] !== value));

/** Those that its selector demands are on each of its pods, of whatever version. */
const ownLabels = (stable: Deployment, pair: Deployment): Labels => {
  const demanded = differing(pair.selector.matchLabels, stable.labels);
  return Object.keys(demanded).length > 0 ? demanded : differing(pair.labels, stable.labels);
};

/** Fewer labels list more pods, and a text of any length is no selector. */
const MOST_LABELS = 8;

/** By labels that both selectors demand: those are on every pod of either, and never change. */
const armsSelector = (stable: Deployment, pair: Deployment): string =>
  Object.entries(stable.selector.matchLabels)
    .map(([key, value]) => [key, value, pair.selector.matchLabels[key] ?? ''] as const)
    .filter(([, value, other]) => value !== '' && other !== '')
    .map(([key, value, other]) => (value === other ? `${key}=${value}` : `${key} in (${value},${other})`))
    .sort()
    .slice(0, MOST_LABELS)
    .join(',');

/** Their selectors may match each other's pods, which owners keep apart; lists of pods need a label that tells them. */
const likenessFindings = (survey: Discovery, stable: Deployment, pair: Deployment): readonly Finding[] => {
  if (Object.keys(ownLabels(stable, pair)).length > 0) return [];
  const label = '{"spec":{"template":{"metadata":{"labels":{"track":"canary"}}}}}';
  return [
    finding(
      'pair-same-labels',
      pairWhere(survey),
      `The pods of ${pairWhere(survey)} have no label that those of Deployment ${stable.name} have not.`,
      `Give them one more: \`kubectl -n ${survey.request.namespace} patch deployment ${pair.name} -p '${label}'\`.`,
    ),
  ];
};

const namesOf = (services: readonly KubeObject[]): string => some(services.map(({ metadata }) => metadata.name));

/** Where requests are split, none may reach the pair but by the canary's own Service; where pods are, all come by the shared one. */
const serviceFindings = (
  survey: Discovery,
  stable: Deployment,
  pair: Deployment,
  service: KubeObject | null,
): readonly Finding[] => {
  const { namespace, unit } = survey.request;
  const selecting = survey.services.filter((one) => !isOfRollout(one, survey.request) && selects(one, pair.labels));
  const both = selecting.filter((one) => selects(one, stable.labels));
  const alone = selecting.filter((one) => !both.includes(one));
  const direct = alone.map((one) =>
    finding(
      'pair-direct-service',
      `Service ${namespace}/${one.metadata.name}`,
      `Service ${namespace}/${one.metadata.name} selects the pods of ${pairWhere(survey)} alone: whoever calls it meets the new version from the start, whatever the weight.`,
    ),
  );
  if (unit === 'requests')
    return [
      ...direct,
      ...both.map((one) =>
        finding(
          'pair-service-shared',
          `Service ${namespace}/${one.metadata.name}`,
          `Service ${namespace}/${one.metadata.name} selects the pods of both ${stable.name} and ${pair.name}, so requests reach the canary past the route.`,
          'Split by pods with `route: replicas`, or let the Service select the pods of stable alone.',
          // Past the one that the route leads to, no weight could be kept.
          one === service ? {} : { allow: `Service/${one.metadata.name}` },
        ),
      ),
    ];
  if (service === null || both.includes(service)) return direct;
  const others = both.length === 0 ? 'None of the namespace selects both.' : `These select both: ${namesOf(both)}.`;
  const where = `Service ${namespace}/${service.metadata.name}`;
  const message = `${where} does not select the pods of ${pairWhere(survey)}: with \`route: replicas\` they would get no traffic.`;
  return [
    ...direct,
    finding('pair-service-mismatch', where, message, `${others} Name it with \`service\`, or split by a route.`),
  ];
};

/** The canary Service would lead to pods that are neither's. */
const strangerFindings = (survey: Discovery, pair: Deployment, relabel: Labels): readonly Finding[] => {
  if (survey.request.unit === 'pods') return [];
  const selector = { matchLabels: pairServiceSelector(pair, relabel), matchExpressions: [] };
  const own = podsOf(pair, survey.replicaSets, survey.pods);
  const others = survey.pods.filter((pod) => !own.includes(pod) && !isLeaving(pod, survey));
  const stranger = others.find(({ metadata }) => matches(selector, metadata.labels ?? {}));
  if (stranger === undefined) return [];
  const message = `The labels of ${pairWhere(survey)} would also select pod ${stranger.metadata.name}, which is not the canary's.`;
  return [finding('canary-selector-overlap', pairWhere(survey), message, 'Remove it, or give it other labels.')];
};

/** A Service of ours, also where the user has one of the usual name: that one is left alone. */
const canaryServiceOf = (survey: Discovery, service: KubeObject | null): string | null => {
  if (service === null || survey.request.unit === 'pods') return null;
  const usual = canaryServiceName(service.metadata.name);
  const isTaken = survey.services.some(
    (one) =>
      one.metadata.name === usual && !isOfRollout(one, survey.request) && one.metadata.labels?.[MANAGED_BY] !== MANAGER,
  );
  return isTaken ? fitName(`${service.metadata.name}-canary-rollout`, LABEL_LIMIT) : usual;
};

const adopt = (
  survey: Discovery,
  stable: Deployment,
  pair: Deployment,
  version: Version,
  service: KubeObject | null,
): Adopted => ({
  pair: {
    replicas: pair.replicas,
    images: pair.containers
      .filter(({ name }) => version.images.some(({ container }) => container === name))
      .map(({ name, image }) => ({ container: name, image })),
    arms: armsSelector(stable, pair),
  },
  relabel: ownLabels(stable, pair),
  canaryService: canaryServiceOf(survey, service),
});

/** The Deployment that the user names as the canary, and every reason why it cannot be; null: the canary is to be made. */
export const adoptPair = (
  survey: Discovery,
  stable: Deployment,
  version: Version | null,
  service: KubeObject | null,
): Adoption | null => {
  const name = survey.request.canaryDeployment;
  if (name === null) return null;
  if (name === stable.name) {
    const message = `\`canary-deployment\` names ${pairWhere(survey)}, which is stable itself.`;
    return {
      adopted: null,
      findings: [finding('pair-is-stable', 'canary-deployment', message, 'Name the other Deployment.')],
    };
  }
  const pair = survey.deployments.find((one) => one.name === name);
  if (pair === undefined) return { adopted: null, findings: [missingPair(survey, name)] };
  if (version === null) return { adopted: null, findings: [] };
  const findings = [
    ...pairFindings(survey, stable, pair, version),
    ...likenessFindings(survey, stable, pair),
    ...serviceFindings(survey, stable, pair, service),
    ...strangerFindings(survey, pair, ownLabels(stable, pair)),
  ];
  const adopted = adopt(survey, stable, pair, version, service);
  return { adopted: Object.keys(adopted.relabel).length === 0 ? null : adopted, findings };
};
