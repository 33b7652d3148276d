import { type Finding, finding } from '../../../findings/finding.ts';
import { changedPaths } from '../../../kube/objects/changed-paths.ts';
import { guardOf, MARK_PREFIX } from '../../../kube/objects/fencing-tokens.ts';
import { MANAGED_BY, MANAGER } from '../../../kube/objects/managed.ts';
import { controllerOf } from '../../../kube/objects/objects.ts';
import { runsImages } from '../../../kube/objects/pair.ts';
import { nearest } from '../../../util/nearest.ts';
import { fieldsOf } from '../../../util/shape.ts';
import type { Discovery } from '../read/discovery.ts';
import { type Deployment, isRolledOut, plain, without } from '../read/shape.ts';
import type { Version } from '../version/version.ts';

/** How messages name the user's own canary Deployment. */
export const pairWhere = ({ request }: Discovery): string =>
  `Deployment ${request.namespace}/${request.canaryDeployment ?? request.deployment}`;

/** Names for a message: the first ten, sorted. */
export const some = (names: readonly string[]): string =>
  names.length <= 10 ? [...names].sort().join(', ') : `${[...names].sort().slice(0, 10).join(', ')}, …`;

export const missingPair = (survey: Discovery, name: string): Finding => {
  const names = survey.deployments.map((one) => one.name).filter((one) => one !== survey.request.deployment);
  const near = nearest(name, names);
  const advice =
    near === null
      ? 'Leave `canary-deployment` out: the canary is created and removed then.'
      : `Did you mean "${near}"? Or leave \`canary-deployment\` out: the canary is created and removed then.`;
  return finding('pair-missing', pairWhere(survey), `${pairWhere(survey)} does not exist.`, advice);
};

/** Another rollout's marks: it writes this Deployment, as its canary or as its stable. */
const foreignMarks = (survey: Discovery, pair: Deployment): readonly string[] => {
  const { holder, wayBack } = guardOf(survey.request.namespace, survey.request.deployment, '', '');
  return Object.keys(pair.object.metadata.labels ?? {}).filter(
    (key) => /^(holder|way-back)-/.test(key.slice(MARK_PREFIX.length)) && ![holder.key, wayBack.key].includes(key),
  );
};

const ownershipFindings = (survey: Discovery, pair: Deployment): readonly Finding[] => {
  const where = pairWhere(survey);

  const marks = foreignMarks(survey, pair);
  const owner = controllerOf(pair.object);
  const findings: Finding[] = [];
  if (owner !== undefined) {
    const message = `${where} is owned by ${plain(`${owner.kind} ${owner.name}`)}, which would undo what the rollout writes.`;
    const advice = 'Name a Deployment that nothing owns, or leave `canary-deployment` out.';
    findings.push(finding('controller-owns-canary', where, message, advice));
  }
  if (pair.object.metadata.labels?.[MANAGED_BY] === MANAGER) {
    const message = `${where} was created by a rollout, which removes it at its end: it is not a canary Deployment of yours.`;
    findings.push(finding('pair-made-by-rollout', where, message, 'Leave `canary-deployment` out.'));
  }
  if (marks.length === 0) return findings;
  const message = `${where} carries the marks of a rollout of another Deployment (${some(marks)}).`;
  const advice = 'Wait until that one has ended; if none is open, remove these labels.';
  return [...findings, finding('pair-in-use', where, message, advice)];
};

const healthFindings = (survey: Discovery, pair: Deployment): readonly Finding[] => {
  const where = pairWhere(survey);
  const refuse = (text: string, advice: string): readonly Finding[] => [
    finding('pair-not-healthy', where, `${where} ${text}.`, advice),
  ];
  const { status, replicas } = pair;
  if (pair.object.metadata.deletionTimestamp !== undefined)
    return refuse('is being deleted', 'Create it again first, or leave `canary-deployment` out.');
  if (pair.paused) return refuse('is paused', `Run \`kubectl rollout resume deployment/${pair.name}\` first.`);
  if (!status.observed || status.updated < replicas || status.replicas !== status.updated) {
    const numbers = `${status.updated} of ${replicas} pods updated, ${status.replicas} in all`;
    return refuse(`is in the middle of a rollout: ${numbers}`, 'Wait for it to finish, or undo it.');
  }
  if (isRolledOut(pair)) return [];
  const text = `${where} has ${status.ready} of ${replicas} pods ready: it cannot be given back better than it was found.`;
  return [finding('pair-pods-not-ready', where, text)];
};

const imageFindings = (survey: Discovery, pair: Deployment, version: Version): readonly Finding[] =>
  version.images
    .filter(({ container }) => !pair.containers.some(({ name }) => name === container))
    .map(({ container }) => {
      const names = pair.containers.map(({ name }) => name);
      const near = nearest(container, names) ?? (names.length === 1 ? names[0] : null);
      return finding(
        'pair-container-missing',
        pairWhere(survey),
        `${pairWhere(survey)} has no container "${container}", which stable has and which is released. Its containers: ${some(names)}.`,
        `Call ${near == null ? 'the one that runs this image' : `its container "${near}"`} "${container}" too; or remove that Deployment, and leave \`canary-deployment\` out.`,
      );
    });

/** A rollback releases a whole template, and a pair keeps its own. */
const versionFindings = (version: Version, stable: Deployment): readonly Finding[] => {
  if (version.template === null) return [];
  const paths = changedPaths(stable.template, version.template, 'template').filter((path) => !path.endsWith('.image'));
  if (paths.length === 0) return [];
  return [
    finding(
      'pair-rollback-template',
      'canary-deployment',
      `The version before differs from now in more than images (${some(paths)}), and in your canary Deployment only images are set.`,
      'Leave `canary-deployment` out, so that the canary is a copy with the whole template of that version.',
    ),
  ];
};

/** What it is judged with and stable will not have, or the other way round. */
const differences = (survey: Discovery, stable: Deployment, pair: Deployment, version: Version): readonly Finding[] => {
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
  const where = pairWhere(survey);
  const text = `${where} differs from stable in more than images and labels: ${some(paths)}. The canary is judged with its own configuration, and stable keeps its own.`;
  return [finding('pair-template-differs', where, text)];
};

/** Traffic on the new version before anything was judged. */
const earlyFindings = (survey: Discovery, pair: Deployment, version: Version): readonly Finding[] => {
  if (survey.request.unit === 'requests' || pair.replicas === 0) return [];
  if (!runsImages(pair.containers, version.images)) return [];
  const message = `${pairWhere(survey)} runs the new version already, with ${pair.replicas} pods behind the Service: users meet it before it is judged.`;
  const advice = `Scale it to 0 first: \`kubectl -n ${survey.request.namespace} scale deployment/${pair.name} --replicas=0\`.`;
  return [finding('pair-already-released', pairWhere(survey), message, advice)];
};

/** Every reason why this Deployment cannot be the canary, by what it is and runs. */
export const pairFindings = (
  survey: Discovery,
  stable: Deployment,
  pair: Deployment,
  version: Version,
): readonly Finding[] => [
  ...ownershipFindings(survey, pair),
  ...healthFindings(survey, pair),
  ...versionFindings(version, stable),
  ...imageFindings(survey, pair, version),
  ...earlyFindings(survey, pair, version),
  ...differences(survey, stable, pair, version),
];
