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

/** The result of the pre-flight checks for a release that an external controller runs. */
export interface Checked {
  readonly snapshot: PollResult;
  readonly version: ReleaseVersion;
  /** True if the pod template already has the requested version. */
  readonly isThere: boolean;
  readonly note: Note;
  readonly permissions: readonly Permission[];
  readonly findings: readonly Finding[];
}

const checkControllerCompatibility = (
  { spec }: FollowedRelease,
  snapshot: PollResult,
  { holder, images }: ReleaseVersion,
): readonly Finding[] => {
  const untilProblem = unreachedUntil(snapshot, spec.conduct.until);
  const previousNote = notes.read(snapshot.object);
  // A pause that this action set ends with the release that it was for. The action never lifts a pause that a user or
  // another tool set.
  const isPausedByAction = previousNote !== null && commandsInForce(previousNote).includes('pause');
  const isPaused = snapshot.controller.read(snapshot, revisionIn(snapshot)).wait === 'paused';
  return [
    ...(untilProblem === null
      ? []
      : [finding('controller-until-weight', 'until', untilProblem, 'Use one of those weights, or `promotion`')]),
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
    ...(isPaused && !isPausedByAction && !carries(holder, { images, mark: null })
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

/**
 * Dry-runs the pod template write, which shows whether it is accepted and how the API server completes the template.
 */
const dryRunTemplateWrite = async (
  input: FollowedRelease,
  snapshot: PollResult,
  version: ReleaseVersion,
): Promise<Pick<Checked, 'isThere' | 'findings'>> => {
  const { cluster, spec } = input;
  const { holder, images, owner, template } = version;
  const liveTemplate = deploymentOf(holder).template;
  if (owner !== null) {
    const isTemplateApplied = carries(holder, { images, mark: null });
    const isAlreadyStable = isTemplateApplied && carries(ownerIn(snapshot, 'stable'), { images, mark: null });
    if (!isAlreadyStable || spec.manifest === null || writtenPaths(liveTemplate, template, '').length === 0)
      return { isThere: isTemplateApplied, findings: [] };
    const message = `${ownerText(owner)} manages the pod template, so releases are detected by their images. The manifest does not change any image`;
    return {
      isThere: isTemplateApplied,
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
  const response = await cluster.send(write, { dryRun: true, signal: deadline() });
  if (response.kind !== 'ok')
    return { isThere: false, findings: [problemFinding(response, refText(write.ref), cluster.server)] };
  const request = { cluster, spec, namespace: snapshot.ref.namespace, signal: deadline() };
  return {
    isThere: isSameVersion(deploymentOf(response.value).template, liveTemplate),
    findings: spec.manifest === null ? [] : await checkTemplate(request, toJson(template)),
  };
};

const explainReadFailure = async (
  input: FollowedRelease,
  snapshot: PollResult,
  failure: Finding,
): Promise<readonly Finding[]> => {
  const permissions = permissionsOf(snapshot, { starts: true, steers: true });
  const rbacFindings =
    failure.code === 'forbidden' ? await checkRbac(input.cluster, permissions, snapshot.ref.namespace, deadline()) : [];
  return rbacFindings.length === 0 ? [failure] : rbacFindings;
};

/**
 * Runs the pre-flight checks for an external controller's release, without writing. Fails with the findings that reject
 * it. If the version is already promoted, `left` reports the differences that remain.
 */
export const check = async (
  input: FollowedRelease,
  initialSnapshot: PollResult,
): Promise<
  Result<Checked | { readonly snapshot: PollResult; readonly left: readonly Finding[] }, readonly Finding[]>
> => {
  const { spec, cluster } = input;
  const pollResponse = await poll(input, initialSnapshot);
  if (pollResponse.kind !== 'ok')
    return problem(
      await explainReadFailure(
        input,
        initialSnapshot,
        problemFinding(pollResponse, refText(initialSnapshot.ref), cluster.server),
      ),
    );
  const snapshot = pollResponse.value;
  const [holder, obstacles] = [holderIn(snapshot), snapshot.controller.obstacles(snapshot)];
  const missingTargetFinding = finding(
    'controller-target-missing',
    refText(snapshot.ref),
    `${refText(snapshot.controller.holder(snapshot))} does not exist`,
  );
  if (holder === null) return problem(hasErrors(obstacles) ? obstacles : [missingTargetFinding]);
  const version = versionOf(spec, snapshot, holder);
  const startsRelease = version.owner === null;
  const permissions = [
    ...permissionsOf(snapshot, { starts: startsRelease, steers: startsRelease || spec.metrics.length > 0 }),
    ...input.sourcePermissions,
  ];
  const rbacFindings = await checkRbac(cluster, permissions, snapshot.ref.namespace, deadline());
  const earlyFindings = [
    ...obstacles,
    ...version.findings,
    ...checkControllerCompatibility(input, snapshot, version),
    ...rbacFindings,
  ];
  if (hasErrors(earlyFindings)) return problem(withoutAcknowledged(earlyFindings, spec.surroundings.allow));
  const { isThere: isTemplateApplied, findings: writeFindings } = await dryRunTemplateWrite(input, snapshot, version);
  const revision = { ...revisionIn(snapshot), images: version.images };
  if (
    isTemplateApplied &&
    !hasErrors(writeFindings) &&
    snapshot.controller.read(snapshot, revision).phase === 'promoted'
  )
    return ok({
      snapshot,
      left: [
        ...version.findings,
        ...(await checkComparable(cluster, snapshot.ref.namespace, spec.manifest, deadline())),
      ],
    });
  const analysis = await withAnalysis(input, snapshot, {
    ...bareNote(snapshot, spec.deployment),
    id: input.rolloutId,
    run: input.run,
    revision,
  });
  const findings = withoutAcknowledged(
    [...earlyFindings, ...allowing(writeFindings, spec.surroundings.allow), ...analysis.findings],
    spec.surroundings.allow,
  );
  return hasErrors(findings)
    ? problem(findings)
    : ok({ snapshot, version, isThere: isTemplateApplied, note: analysis.note, permissions, findings });
};

/** Builds the outcome of `command: plan` for a release that an external controller runs. */
export const planned = ({ snapshot, note, version, permissions, findings }: Checked): Outcome => {
  const plan = planOf(snapshot, note);
  const fields = ['spec.template', `spec.template.metadata.annotations.${REVISION}`];
  const templateChange = { object: refText(snapshot.controller.holder(snapshot)), action: 'patch', fields } as const;
  const noteChange = {
    object: refText(snapshot.ref),
    action: 'patch',
    fields: [`metadata.annotations.${NOTE}`],
  } as const;
  return {
    kind: 'planned',
    reason: reasonOf('planned', 'The plan was created. Nothing was changed'),
    details: {
      plan,
      findings,
      durationMs: plan.steps.reduce((sum, { intervalMs }) => sum + intervalMs, 0),
      touches: version.owner === null ? [templateChange, noteChange] : [noteChange],
      role: roleYaml(permissions, snapshot.ref.namespace),
      watchdogRole: null,
      peak: null,
      foresight: null,
    },
  };
};

/** The version to release, together with the object that holds its pod template. */
interface ReleaseVersion extends ImageChoice {
  readonly holder: KubeObject;
  readonly template: Fields;
  /** The GitOps tool that would revert the pod template, or null if the action may write it. */
  readonly owner: Owner | null;
}

const withContainerImages = (template: Fields, images: ImageChoice['images']): Fields => {
  const spec = fieldsOf(template['spec']);
  const withNewImage = (containerSpec: Fields): Fields => ({
    ...containerSpec,
    image: images.find(({ container }) => container === containerSpec['name'])?.image ?? containerSpec['image'],
  });
  const lists = ['containers', 'initContainers'].filter((list) => list in spec);
  return {
    ...template,
    spec: { ...spec, ...Object.fromEntries(lists.map((list) => [list, items(spec[list]).map(withNewImage)])) },
  };
};

export const versionOf = ({ images, manifest }: Spec, snapshot: PollResult, holder: KubeObject): ReleaseVersion => {
  const liveState = deploymentOf(holder);
  const ref = snapshot.controller.holder(snapshot);
  const managingTool = ownerOf(holder, [['spec', 'template']]);
  // Plain Helm is ignored, because it reverts nothing before its next upgrade.
  const owner = managingTool?.tool === 'helm' ? null : managingTool;
  if (manifest === null) {
    const imageChoice = chooseImages({ ...liveState, title: ref.kind }, images);
    return { ...imageChoice, holder, owner, template: withContainerImages(liveState.template, imageChoice.images) };
  }
  const template = withRestart(writtenTemplate(manifest), liveState);
  const where = `${manifest.file}:${manifest.places.deployment.line}`;
  const findings =
    manifest.deployment['kind'] === ref.kind
      ? manifestFindings(manifest, liveState, ref.namespace)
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

/**
 * Writes the pod template and the revision annotation in one patch, which fails if the template has changed since it
 * was read.
 */
export const templateWrite = (
  snapshot: PollResult,
  { holder, template }: ReleaseVersion,
  revisionAnnotation: string | null,
): Request => {
  const metadata = fieldsOf(template['metadata']);
  const otherAnnotations = without(fieldsOf(metadata['annotations']), new Set([REVISION]));
  const allAnnotations =
    revisionAnnotation === null ? otherAnnotations : { ...otherAnnotations, [REVISION]: revisionAnnotation };
  const annotations = Object.keys(allAnnotations).length === 0 ? undefined : allAnnotations;
  return jsonPatch(snapshot.controller.holder(snapshot), [
    testOf('/spec/template', toJson(deploymentOf(holder).template)),
    addAt('/spec/template', toJson({ ...template, metadata: { ...metadata, annotations } })),
  ]);
};
