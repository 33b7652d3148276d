import { allowing, withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, finding, hasErrors } from '../findings/finding.ts';
import { addAt, jsonPatch, testOf } from '../kube/objects/json-patch.ts';
import { writtenTemplate } from '../kube/objects/manifest.ts';
import { type KubeObject, type Permission, type Request, refText } from '../kube/objects/objects.ts';
import { type Owner, ownerOf, ownerText } from '../kube/objects/owner.ts';
import { roleYaml } from '../kube/objects/rbac.ts';
import { writtenPaths } from '../kube/objects/written-paths.ts';
import { checkComparable } from '../preflight/other-resources.ts';
import { checkRbac } from '../preflight/rbac.ts';
import { checkTemplate } from '../preflight/validate-references.ts';
import { NOTE, type Note, REVISION } from '../rollout/model/external-note.ts';
import type { Outcome } from '../rollout/model/outcome.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { type Fields, fieldsOf } from '../util/shape.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { deploymentOf, items, toJson, without } from '../workloads/deployment/read/shape.ts';
import { isSameVersion } from '../workloads/deployment/read/template.ts';
import { chooseImages, type ImageChoice } from '../workloads/deployment/version/images.ts';
import { manifestFindings, withRestart } from '../workloads/deployment/version/manifest.ts';
import { deadline, type PollResult } from './context.ts';
import { carries, imagesIn, markIn, reasonOf } from './controllers/shared.ts';
import { holderIn, ownerIn, poll } from './observe.ts';
import { type FollowedRelease, permissionsOf, unreachedUntil, withAnalysis } from './prepare.ts';
import * as notes from './release-note.ts';
import { bareNote, planOf, revisionIn } from './track.ts';
import { commandsInForce } from './write.ts';

/** Everything that is known before the first write. */
export interface Checked {
  readonly snapshot: PollResult;
  readonly version: Version;
  /** The template is the one that is asked for already. */
  readonly isThere: boolean;
  readonly note: Note;
  readonly permissions: readonly Permission[];
  readonly findings: readonly Finding[];
}

const policyFindings = (
  { spec }: FollowedRelease,
  snapshot: PollResult,
  { holder, images }: Version,
): readonly Finding[] => {
  const until = unreachedUntil(snapshot, spec.conduct.until);
  const earlier = notes.read(snapshot.object);
  // A pause of ours ends with the release that it was for; somebody else's is not ours to lift.
  const isOurs = earlier !== null && commandsInForce(earlier).includes('pause');
  const isPaused = snapshot.controller.read(snapshot, revisionIn(snapshot)).wait === 'paused';
  return [
    ...(until === null
      ? []
      : [finding('controller-until-weight', 'until', until, 'Use one of those weights, or `promotion`')]),
    ...(spec.judgement.pods === undefined
      ? []
      : [
          finding(
            'controller-pods-preset',
            'metrics',
            `${snapshot.controller.title} already monitors the pods of ${refText(snapshot.ref)}, so \`preset: pods\` is not supported`,
            'Remove `preset: pods`',
          ),
        ]),
    ...(isPaused && !isOurs && !carries(holder, { images, mark: null })
      ? [
          finding(
            'controller-paused',
            refText(snapshot.ref),
            `${refText(snapshot.ref)} is paused or suspended, so nothing would be released`,
            'Resume it, then re-run the job',
          ),
        ]
      : []),
  ];
};

/** Sent dry, the write tells whether it is accepted, and the template as the API server completes it. */
const tried = async (
  input: FollowedRelease,
  snapshot: PollResult,
  version: Version,
): Promise<Pick<Checked, 'isThere' | 'findings'>> => {
  const { cluster, spec } = input;
  const { holder, images, owner, template } = version;
  const live = deploymentOf(holder).template;
  if (owner !== null) {
    const isThere = carries(holder, { images, mark: null });
    const isOld = isThere && carries(ownerIn(snapshot, 'stable'), { images, mark: null });
    if (!isOld || spec.manifest === null || writtenPaths(live, template, '').length === 0)
      return { isThere, findings: [] };
    const message = `${ownerText(owner)} manages the pod template, so releases are detected by their images. The manifest does not change any image`;
    return {
      isThere,
      findings: [
        finding(
          'controller-manifest-same-images',
          spec.manifest.file,
          message,
          'Run the action only for releases that change an image',
        ),
      ],
    };
  }
  const write = templateWrite(snapshot, version, markIn(holder));
  const answer = await cluster.send(write, { dryRun: true, signal: deadline() });
  if (answer.kind !== 'ok')
    return { isThere: false, findings: [problemFinding(answer, refText(write.ref), cluster.server)] };
  const request = { cluster, spec, namespace: snapshot.ref.namespace, signal: deadline() };
  return {
    isThere: isSameVersion(deploymentOf(answer.value).template, live),
    findings: spec.manifest === null ? [] : await checkTemplate(request, toJson(template)),
  };
};

const unreadable = async (
  input: FollowedRelease,
  snapshot: PollResult,
  failure: Finding,
): Promise<readonly Finding[]> => {
  const all = permissionsOf(snapshot, { starts: true, steers: true });
  const denied =
    failure.code === 'forbidden' ? await checkRbac(input.cluster, all, snapshot.ref.namespace, deadline()) : [];
  return denied.length === 0 ? [failure] : denied;
};

/** Reads and checks; writes nothing. The problem: all that refuses the release. `left`: it runs already, but for this. */
export const check = async (
  input: FollowedRelease,
  found: PollResult,
): Promise<
  Result<Checked | { readonly snapshot: PollResult; readonly left: readonly Finding[] }, readonly Finding[]>
> => {
  const { spec, cluster } = input;
  const polled = await poll(input, found);
  if (polled.kind !== 'ok')
    return problem(await unreadable(input, found, problemFinding(polled, refText(found.ref), cluster.server)));
  const snapshot = polled.value;
  const [holder, obstacles] = [holderIn(snapshot), snapshot.controller.obstacles(snapshot)];
  const gone = finding(
    'controller-target-missing',
    refText(snapshot.ref),
    `${refText(snapshot.controller.holder(snapshot))} does not exist`,
  );
  if (holder === null) return problem(hasErrors(obstacles) ? obstacles : [gone]);
  const version = versionOf(spec, snapshot, holder);
  const starts = version.owner === null;
  const permissions = [
    ...permissionsOf(snapshot, { starts, steers: starts || spec.metrics.length > 0 }),
    ...input.sourcePermissions,
  ];
  const denied = await checkRbac(cluster, permissions, snapshot.ref.namespace, deadline());
  const early = [...obstacles, ...version.findings, ...policyFindings(input, snapshot, version), ...denied];
  if (hasErrors(early)) return problem(withoutAcknowledged(early, spec.surroundings.allow));
  const { isThere, findings: ofWrite } = await tried(input, snapshot, version);
  const revision = { ...revisionIn(snapshot), images: version.images };
  if (isThere && !hasErrors(ofWrite) && snapshot.controller.read(snapshot, revision).phase === 'promoted')
    return ok({
      snapshot,
      left: [
        ...version.findings,
        ...(await checkComparable(cluster, snapshot.ref.namespace, spec.manifest, deadline())),
      ],
    });
  const analysed = await withAnalysis(input, snapshot, {
    ...bareNote(snapshot, spec.deployment),
    id: input.rolloutId,
    run: input.run,
    revision,
  });
  const findings = withoutAcknowledged(
    [...early, ...allowing(ofWrite, spec.surroundings.allow), ...analysed.findings],
    spec.surroundings.allow,
  );
  return hasErrors(findings)
    ? problem(findings)
    : ok({ snapshot, version, isThere, note: analysed.note, permissions, findings });
};

/** What `command: plan` reports. */
export const planned = ({ snapshot, note, version, permissions, findings }: Checked): Outcome => {
  const plan = planOf(snapshot, note);
  const fields = ['spec.template', `spec.template.metadata.annotations.${REVISION}`];
  const template = { object: refText(snapshot.controller.holder(snapshot)), action: 'patch', fields } as const;
  const noted = { object: refText(snapshot.ref), action: 'patch', fields: [`metadata.annotations.${NOTE}`] } as const;
  return {
    kind: 'planned',
    reason: reasonOf('planned', 'The plan was created. Nothing was changed'),
    details: {
      plan,
      findings,
      durationMs: plan.steps.reduce((sum, { intervalMs }) => sum + intervalMs, 0),
      touches: version.owner === null ? [template, noted] : [noted],
      role: roleYaml(permissions, snapshot.ref.namespace),
      watchdogRole: null,
      peak: null,
      foresight: null,
    },
  };
};

/** What is to be released, in the object that holds the template. */
interface Version extends ImageChoice {
  readonly holder: KubeObject;
  readonly template: Fields;
  /** The GitOps tool that would revert the template; null: it may be written. */
  readonly owner: Owner | null;
}

const withImages = (template: Fields, images: ImageChoice['images']): Fields => {
  const spec = fieldsOf(template['spec']);
  const changed = (one: Fields): Fields => ({
    ...one,
    image: images.find(({ container }) => container === one['name'])?.image ?? one['image'],
  });
  const lists = ['containers', 'initContainers'].filter((list) => list in spec);
  return {
    ...template,
    spec: { ...spec, ...Object.fromEntries(lists.map((list) => [list, items(spec[list]).map(changed)])) },
  };
};

export const versionOf = ({ images, manifest }: Spec, snapshot: PollResult, holder: KubeObject): Version => {
  const live = deploymentOf(holder);
  const ref = snapshot.controller.holder(snapshot);
  const found = ownerOf(holder, [['spec', 'template']]);
  // Helm's command line does nothing before its next upgrade.
  const owner = found?.tool === 'helm' ? null : found;
  if (manifest === null) {
    const chosen = chooseImages({ ...live, title: ref.kind }, images);
    return { ...chosen, holder, owner, template: withImages(live.template, chosen.images) };
  }
  const template = withRestart(writtenTemplate(manifest), live);
  const where = `${manifest.file}:${manifest.places.deployment.line}`;
  const findings =
    manifest.deployment['kind'] === ref.kind
      ? manifestFindings(manifest, live, ref.namespace)
      : [
          finding(
            'controller-manifest-kind',
            where,
            `The pod template is defined in ${refText(ref)}`,
            `Use a manifest that contains that ${ref.kind}`,
          ),
        ];
  return { holder, owner, template, findings, images: imagesIn({ ...holder, spec: { template } }) };
};

/** Image and mark in one write, refused where the template has changed since it was read. */
export const templateWrite = (snapshot: PollResult, { holder, template }: Version, mark: string | null): Request => {
  const metadata = fieldsOf(template['metadata']);
  const others = without(fieldsOf(metadata['annotations']), new Set([REVISION]));
  const all = mark === null ? others : { ...others, [REVISION]: mark };
  const annotations = Object.keys(all).length === 0 ? undefined : all;
  return jsonPatch(snapshot.controller.holder(snapshot), [
    testOf('/spec/template', toJson(deploymentOf(holder).template)),
    addAt('/spec/template', toJson({ ...template, metadata: { ...metadata, annotations } })),
  ]);
};
