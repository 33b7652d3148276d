// Validates and adopts the user's own canary Deployment (`canary-deployment`), called the pair.

import { type Finding, finding } from '../../../findings/finding.ts';
import { changedPaths } from '../../../kube/objects/changed-paths.ts';
import { fitName, guardOf, MARK_PREFIX } from '../../../kube/objects/fencing-tokens.ts';
import { MANAGED_BY, MANAGER } from '../../../kube/objects/managed.ts';
import { controllerOf, type KubeObject } from '../../../kube/objects/objects.ts';
import { runsImages } from '../../../kube/objects/pair.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import type { Pair } from '../../../rollout/model/plan.ts';
import { nearest, someOf } from '../../../util/nearest.ts';
import { fieldsOf } from '../../../util/shape.ts';
import { type Discovery, isLeaving, isOfRollout, podsOf } from '../read/discovery.ts';
import { canaryServiceName, LABEL_LIMIT } from '../read/labels.ts';
import { matches, selects } from '../read/selectors.ts';
import { type Deployment, isRolledOut, plain, without } from '../read/shape.ts';
import type { Version } from '../version/version.ts';
import { pairServiceSelector } from './pair-plan.ts';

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

/** How messages name the user's own canary Deployment. */
const pairWhere = ({ request }: Discovery): string =>
  `Deployment ${request.namespace}/${request.canaryDeployment ?? request.deployment}`;

/** Names for a message: the first ten, sorted. */
const missingPair = (discovery: Discovery, name: string): Finding => {
  const names = discovery.deployments.map((one) => one.name).filter((one) => one !== discovery.request.deployment);
  const near = nearest(name, names);
  const advice =
    near === null
      ? 'Remove `canary-deployment` to let the rollout create a temporary canary.'
      : `Did you mean "${near}"? Or remove \`canary-deployment\` to let the rollout create a temporary canary.`;
  return finding('pair-missing', pairWhere(discovery), `${pairWhere(discovery)} does not exist.`, advice);
};

/** Another rollout's marks: it writes this Deployment, as its canary or as its stable. */
const foreignMarks = (discovery: Discovery, pair: Deployment): readonly string[] => {
  const { holder, wayBack } = guardOf(discovery.request.namespace, discovery.request.deployment, '', '');
  return Object.keys(pair.object.metadata.labels ?? {}).filter(
    (key) => /^(holder|way-back)-/.test(key.slice(MARK_PREFIX.length)) && ![holder.key, wayBack.key].includes(key),
  );
};

const ownershipFindings = (discovery: Discovery, pair: Deployment): readonly Finding[] => {
  const where = pairWhere(discovery);

  const marks = foreignMarks(discovery, pair);
  const owner = controllerOf(pair.object);
  const findings: Finding[] = [];
  if (owner !== undefined) {
    const message = `${where} is owned by ${plain(`${owner.kind} ${owner.name}`)}, which would revert the rollout's changes.`;
    const advice = 'Use a Deployment without an owner, or remove `canary-deployment`.';
    findings.push(finding('controller-owns-canary', where, message, advice));
  }
  if (pair.object.metadata.labels?.[MANAGED_BY] === MANAGER) {
    const message = `${where} is a temporary canary. The rollout that created it will delete it.`;
    findings.push(finding('pair-made-by-rollout', where, message, 'Remove `canary-deployment`.'));
  }
  if (marks.length === 0) return findings;
  const message = `${where} is locked by a rollout of another Deployment (${someOf(marks)}).`;
  const advice = 'Wait for that rollout to end. If none is in progress, remove these labels.';
  return [...findings, finding('pair-in-use', where, message, advice)];
};

const healthFindings = (discovery: Discovery, pair: Deployment): readonly Finding[] => {
  const where = pairWhere(discovery);
  const refuse = (text: string, advice: string): readonly Finding[] => [
    finding('pair-not-healthy', where, `${where} ${text}.`, advice),
  ];
  const { status, replicas } = pair;
  if (pair.object.metadata.deletionTimestamp !== undefined)
    return refuse('is being deleted', 'Recreate it first, or remove `canary-deployment`.');
  if (pair.paused) return refuse('is paused', `Run \`kubectl rollout resume deployment/${pair.name}\` first.`);
  if (!status.observed || status.updated < replicas || status.replicas !== status.updated) {
    const numbers = `${status.updated} of ${replicas} pods updated, ${status.replicas} total`;
    return refuse(`is in the middle of a rollout: ${numbers}`, 'Wait for it to finish, or undo it.');
  }
  if (isRolledOut(pair)) return [];
  const text = `${where} has only ${status.ready} of ${replicas} pods ready, and will be restored to that state after the rollout.`;
  return [finding('pair-pods-not-ready', where, text)];
};

const imageFindings = (discovery: Discovery, pair: Deployment, version: Version): readonly Finding[] =>
  version.images
    .filter(({ container }) => !pair.containers.some(({ name }) => name === container))
    .map(({ container }) => {
      const names = pair.containers.map(({ name }) => name);
      const near = nearest(container, names) ?? (names.length === 1 ? names[0] : null);
      const message = `${pairWhere(discovery)} has no container "${container}", which is being released. Its containers: ${someOf(names)}.`;
      const advice = `Rename ${near == null ? 'the container that runs this image' : `container "${near}"`} to "${container}". Or delete that Deployment, and remove \`canary-deployment\`.`;
      return finding('pair-container-missing', pairWhere(discovery), message, advice);
    });

/** A rollback releases a whole template, and a pair keeps its own. */
const versionFindings = (version: Version, stable: Deployment): readonly Finding[] => {
  if (version.template === null) return [];
  const paths = changedPaths(stable.template, version.template, 'template').filter((path) => !path.endsWith('.image'));
  if (paths.length === 0) return [];
  const message = `The previous version differs from the current one in more than images (${someOf(paths)}), but only images are updated in an existing canary Deployment.`;
  const advice = "Remove `canary-deployment`, so that the canary gets the previous version's full pod template.";
  return [finding('pair-rollback-template', 'canary-deployment', message, advice)];
};

/** Configuration differences between the canary and stable. */
const differences = (
  discovery: Discovery,
  stable: Deployment,
  pair: Deployment,
  version: Version,
): readonly Finding[] => {
  const isReleased = (path: string): boolean =>
    version.images.some(
      ({ container }) =>
        /^template\.spec\.(containers|initContainers)/.test(path) && path.endsWith(`[${container}].image`),
    );
  const template = ({ template: whole }: Deployment): unknown => ({
    ...whole,
    metadata: without(fieldsOf(whole['metadata']), new Set(['labels', 'creationTimestamp'])),
  });
  const paths = changedPaths(template(stable), template(pair), 'template').filter((path) => !isReleased(path));
  if (paths.length === 0) return [];
  const where = pairWhere(discovery);
  const text = `${where} differs from stable in more than images and labels: ${someOf(paths)}. The canary is analysed with its own configuration, which is not promoted to stable.`;
  return [finding('pair-template-differs', where, text)];
};

/** Traffic that reaches the new version before the analysis starts. */
const earlyFindings = (discovery: Discovery, pair: Deployment, version: Version): readonly Finding[] => {
  if (discovery.request.unit === 'requests' || pair.replicas === 0) return [];
  if (!runsImages(pair.containers, version.images)) return [];
  const message = `${pairWhere(discovery)} already runs the new version, with ${pair.replicas} pods behind the Service. Users reach it before it is analysed.`;
  const advice = `Scale it to 0 first: \`kubectl -n ${discovery.request.namespace} scale deployment/${pair.name} --replicas=0\`.`;
  return [finding('pair-already-released', pairWhere(discovery), message, advice)];
};

/** Every reason why this Deployment cannot be the canary, by what it is and runs. */
const pairFindings = (
  discovery: Discovery,
  stable: Deployment,
  pair: Deployment,
  version: Version,
): readonly Finding[] => [
  ...ownershipFindings(discovery, pair),
  ...healthFindings(discovery, pair),
  ...versionFindings(version, stable),
  ...imageFindings(discovery, pair, version),
  ...earlyFindings(discovery, pair, version),
  ...differences(discovery, stable, pair, version),
];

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
const likenessFindings = (discovery: Discovery, stable: Deployment, pair: Deployment): readonly Finding[] => {
  if (Object.keys(ownLabels(stable, pair)).length > 0) return [];
  const label = '{"spec":{"template":{"metadata":{"labels":{"track":"canary"}}}}}';
  const message = `The pods of ${pairWhere(discovery)} have no label that distinguishes them from those of Deployment ${stable.name}.`;
  const advice = `Add a label: \`kubectl -n ${discovery.request.namespace} patch deployment ${pair.name} -p '${label}'\`.`;
  return [finding('pair-same-labels', pairWhere(discovery), message, advice)];
};

const namesOf = (services: readonly KubeObject[]): string => someOf(services.map(({ metadata }) => metadata.name));

/** Where requests are split, none may reach the pair but by the canary's own Service; where pods are, all come by the shared one. */
const serviceFindings = (
  discovery: Discovery,
  stable: Deployment,
  pair: Deployment,
  service: KubeObject | null,
): readonly Finding[] => {
  const { namespace, unit } = discovery.request;
  const selecting = discovery.services.filter(
    (one) => !isOfRollout(one, discovery.request) && selects(one, pair.labels),
  );
  const both = selecting.filter((one) => selects(one, stable.labels));
  const alone = selecting.filter((one) => !both.includes(one));
  const direct = alone.map((one) =>
    finding(
      'pair-direct-service',
      `Service ${namespace}/${one.metadata.name}`,
      `Service ${namespace}/${one.metadata.name} selects only the pods of ${pairWhere(discovery)}. Its clients get the new version from the start, regardless of the weight.`,
    ),
  );
  if (unit === 'requests')
    return [
      ...direct,
      ...both.map((one) =>
        finding(
          'pair-service-shared',
          `Service ${namespace}/${one.metadata.name}`,
          `Service ${namespace}/${one.metadata.name} selects the pods of both ${stable.name} and ${pair.name}, so requests can reach the canary without going through the route.`,
          "Set `route: replicas` to split by pod count, or change the Service to select only stable's pods.",
          // Cannot be allowed for the route's own Service, because no weight would hold.
          one === service ? {} : { allow: `Service/${one.metadata.name}` },
        ),
      ),
    ];
  if (service === null || both.includes(service)) return direct;
  const others =
    both.length === 0 ? 'No Service in the namespace selects both.' : `These Services select both: ${namesOf(both)}.`;
  const where = `Service ${namespace}/${service.metadata.name}`;
  const message = `${where} does not select the pods of ${pairWhere(discovery)}, so they would get no traffic with \`route: replicas\`.`;
  return [
    ...direct,
    finding(
      'pair-service-mismatch',
      where,
      message,
      `${others} Set \`service\` to a Service that does, or split traffic with a route.`,
    ),
  ];
};

/** The canary Service would lead to pods that are neither's. */
const strangerFindings = (discovery: Discovery, pair: Deployment, relabel: Labels): readonly Finding[] => {
  if (discovery.request.unit === 'pods') return [];
  const selector = { matchLabels: pairServiceSelector(pair, relabel), matchExpressions: [] };
  const own = podsOf(pair, discovery.replicaSets, discovery.pods);
  const others = discovery.pods.filter((pod) => !own.includes(pod) && !isLeaving(pod, discovery));
  const stranger = others.find(({ metadata }) => matches(selector, metadata.labels ?? {}));
  if (stranger === undefined) return [];
  const message = `The labels of ${pairWhere(discovery)} would also select pod ${stranger.metadata.name}, which is not part of the canary.`;
  return [finding('canary-selector-overlap', pairWhere(discovery), message, 'Delete the pod, or change its labels.')];
};

/** A Service of ours, also where the user has one of the usual name: that one is left alone. */
const canaryServiceOf = (discovery: Discovery, service: KubeObject | null): string | null => {
  if (service === null || discovery.request.unit === 'pods') return null;
  const usual = canaryServiceName(service.metadata.name);
  const isTaken = discovery.services.some(
    (one) =>
      one.metadata.name === usual &&
      !isOfRollout(one, discovery.request) &&
      one.metadata.labels?.[MANAGED_BY] !== MANAGER,
  );
  return isTaken ? fitName(`${service.metadata.name}-canary-rollout`, LABEL_LIMIT) : usual;
};

const adopt = (
  discovery: Discovery,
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
  canaryService: canaryServiceOf(discovery, service),
});

/** The Deployment that the user names as the canary, and every reason why it cannot be; null: the canary is to be made. */
export const adoptPair = (
  discovery: Discovery,
  stable: Deployment,
  version: Version | null,
  service: KubeObject | null,
): Adoption | null => {
  const name = discovery.request.canaryDeployment;
  if (name === null) return null;
  if (name === stable.name) {
    const message = `\`canary-deployment\` is set to ${pairWhere(discovery)}, which is the stable Deployment.`;
    return {
      adopted: null,
      findings: [finding('pair-is-stable', 'canary-deployment', message, 'Set it to the canary Deployment.')],
    };
  }
  const pair = discovery.deployments.find((one) => one.name === name);
  if (pair === undefined) return { adopted: null, findings: [missingPair(discovery, name)] };
  if (version === null) return { adopted: null, findings: [] };
  const findings = [
    ...pairFindings(discovery, stable, pair, version),
    ...likenessFindings(discovery, stable, pair),
    ...serviceFindings(discovery, stable, pair, service),
    ...strangerFindings(discovery, pair, ownLabels(stable, pair)),
  ];
  const adopted = adopt(discovery, stable, pair, version, service);
  return { adopted: Object.keys(adopted.relabel).length === 0 ? null : adopted, findings };
};
