import { downgradeAllowedErrors, withoutAllowedWarnings } from '../findings/allow.ts';
import { createFinding, type Finding, hasErrors } from '../findings/finding.ts';
import { buildAddOperation, buildJsonPatchRequest, buildTestOperation } from '../kube/objects/json-patch.ts';
import { getManifestPodTemplate } from '../kube/objects/manifest.ts';
import { formatObjectRef, type KubeObject, type Permission, type WriteRequest } from '../kube/objects/objects.ts';
import { describeManagingTool, findManagingTool, type ManagingTool } from '../kube/objects/owner.ts';
import { formatRoleYaml } from '../kube/objects/rbac.ts';
import { listPathsDifferingFromManifest } from '../kube/objects/written-paths.ts';
import { RELEASE_NOTE_ANNOTATION, REVISION_ANNOTATION, type ReleaseNote } from '../model/external-note.ts';
import type { RunOutcome } from '../model/outcome.ts';
import type { Spec } from '../model/spec.ts';
import { checkChangedManifestObjects } from '../preflight/other-resources.ts';
import { checkRbacPermissions } from '../preflight/rbac.ts';
import { checkPodTemplate } from '../preflight/validate-references.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';
import { asRecord, type UnknownRecord } from '../util/shape.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { asRecordArray, omitKeys, parseDeployment, toJson } from '../workloads/deployment/read/shape.ts';
import { areTemplatesSameVersion } from '../workloads/deployment/read/template.ts';
import { assignImagesToContainers, type ImageChoice } from '../workloads/deployment/version/images.ts';
import { checkManifestAgainstCluster, withStableRestartMarkers } from '../workloads/deployment/version/manifest.ts';
import { createReason, getRevisionAnnotation, hasRevisionTemplate, listPodTemplateImages } from './adapters/shared.ts';
import { type ControllerPoll, createApiCallTimeout } from './context.ts';
import { findPodTemplateObject, findVersionPodOwner, pollController } from './observe.ts';
import {
  type ControllerReleaseInput,
  explainUnreachableUntil,
  listControllerPermissions,
  prepareMetricAnalysis,
} from './prepare.ts';
import { readReleaseNote } from './release-note.ts';
import { buildControllerPlan, createDefaultReleaseNote, readCurrentRevision } from './track.ts';
import { listActiveCommands } from './write.ts';

/** The result of the pre-flight checks for a release that an external controller runs. */
export interface ControllerPreflight {
  readonly snapshot: ControllerPoll;
  readonly version: ReleaseVersion;
  /** True if the pod template already has the requested version. */
  readonly isTemplateApplied: boolean;
  readonly note: ReleaseNote;
  readonly permissions: readonly Permission[];
  readonly findings: readonly Finding[];
}

const checkControllerCompatibility = (
  { spec }: ControllerReleaseInput,
  snapshot: ControllerPoll,
  { holder, images }: ReleaseVersion,
): readonly Finding[] => {
  const untilProblem = explainUnreachableUntil(snapshot, spec.conduct.until);
  const previousNote = readReleaseNote(snapshot.object);
  // A pause that this action set ends with the release that it was for. The action never lifts a pause that a user or
  // another tool set.
  const isPausedByAction = previousNote !== null && listActiveCommands(previousNote).includes('pause');
  const isPaused = snapshot.controller.read(snapshot, readCurrentRevision(snapshot)).wait === 'paused';
  return [
    ...(untilProblem === null
      ? []
      : [createFinding('controller-until-weight', 'until', untilProblem, 'Use one of those weights, or `promotion`')]),
    ...(spec.judgement.pods === undefined
      ? []
      : [
          createFinding(
            'controller-pods-preset',
            'metrics',
            `${snapshot.controller.title} already monitors the pods of ${formatObjectRef(snapshot.ref)}, so \`preset: pods\` is not supported`,
            'Remove `preset: pods`',
          ),
        ]),
    ...(isPaused && !isPausedByAction && !hasRevisionTemplate(holder, { images, mark: null })
      ? [
          createFinding(
            'controller-paused',
            formatObjectRef(snapshot.ref),
            `${formatObjectRef(snapshot.ref)} is paused or suspended, so nothing would be released`,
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
  input: ControllerReleaseInput,
  snapshot: ControllerPoll,
  version: ReleaseVersion,
): Promise<Pick<ControllerPreflight, 'isTemplateApplied' | 'findings'>> => {
  const { cluster, spec } = input;
  const { holder, images, owner, template } = version;
  const liveTemplate = parseDeployment(holder).template;
  if (owner !== null) {
    const isTemplateApplied = hasRevisionTemplate(holder, { images, mark: null });
    const isAlreadyStable =
      isTemplateApplied && hasRevisionTemplate(findVersionPodOwner(snapshot, 'stable'), { images, mark: null });
    if (
      !isAlreadyStable ||
      spec.manifest === null ||
      listPathsDifferingFromManifest(liveTemplate, template, '').length === 0
    )
      return { isTemplateApplied, findings: [] };
    const message = `${describeManagingTool(owner)} manages the pod template, so releases are detected by their images. The manifest does not change any image`;
    return {
      isTemplateApplied,
      findings: [
        createFinding(
          'controller-manifest-same-images',
          spec.manifest.file,
          message,
          'Run the action only for releases that change an image',
        ),
      ],
    };
  }
  const write = buildPodTemplatePatch(snapshot, version, getRevisionAnnotation(holder));
  const response = await cluster.send(write, { dryRun: true, signal: createApiCallTimeout() });
  if (response.kind !== 'ok')
    return {
      isTemplateApplied: false,
      findings: [toApiErrorFinding(response, formatObjectRef(write.ref), cluster.server)],
    };
  const request = { cluster, spec, namespace: snapshot.ref.namespace, signal: createApiCallTimeout() };
  return {
    isTemplateApplied: areTemplatesSameVersion(parseDeployment(response.value).template, liveTemplate),
    findings: spec.manifest === null ? [] : await checkPodTemplate(request, toJson(template)),
  };
};

const explainReadFailure = async (
  input: ControllerReleaseInput,
  snapshot: ControllerPoll,
  failure: Finding,
): Promise<readonly Finding[]> => {
  const permissions = listControllerPermissions(snapshot, { starts: true, steers: true });
  const rbacFindings =
    failure.code === 'forbidden'
      ? await checkRbacPermissions(input.cluster, permissions, snapshot.ref.namespace, createApiCallTimeout())
      : [];
  return rbacFindings.length === 0 ? [failure] : rbacFindings;
};

/**
 * Runs the pre-flight checks for an external controller's release, without writing. Fails with the findings that reject
 * it. If the version is already promoted, `left` reports the differences that remain.
 */
export const runControllerPreflight = async (
  input: ControllerReleaseInput,
  initialSnapshot: ControllerPoll,
): Promise<
  Result<
    ControllerPreflight | { readonly snapshot: ControllerPoll; readonly left: readonly Finding[] },
    readonly Finding[]
  >
> => {
  const { spec, cluster } = input;
  const pollResponse = await pollController(input, initialSnapshot);
  if (pollResponse.kind !== 'ok')
    return problem(
      await explainReadFailure(
        input,
        initialSnapshot,
        toApiErrorFinding(pollResponse, formatObjectRef(initialSnapshot.ref), cluster.server),
      ),
    );
  const snapshot = pollResponse.value;
  const [holder, obstacles] = [findPodTemplateObject(snapshot), snapshot.controller.obstacles(snapshot)];
  const missingTargetFinding = createFinding(
    'controller-target-missing',
    formatObjectRef(snapshot.ref),
    `${formatObjectRef(snapshot.controller.holder(snapshot))} does not exist`,
  );
  if (holder === null) return problem(hasErrors(obstacles) ? obstacles : [missingTargetFinding]);
  const version = resolveReleaseVersion(spec, snapshot, holder);
  const startsRelease = version.owner === null;
  const permissions = [
    ...listControllerPermissions(snapshot, { starts: startsRelease, steers: startsRelease || spec.metrics.length > 0 }),
    ...input.sourcePermissions,
  ];
  const rbacFindings = await checkRbacPermissions(cluster, permissions, snapshot.ref.namespace, createApiCallTimeout());
  const earlyFindings = [
    ...obstacles,
    ...version.findings,
    ...checkControllerCompatibility(input, snapshot, version),
    ...rbacFindings,
  ];
  if (hasErrors(earlyFindings)) return problem(withoutAllowedWarnings(earlyFindings, spec.surroundings.allow));
  const { isTemplateApplied, findings: writeFindings } = await dryRunTemplateWrite(input, snapshot, version);
  const revision = { ...readCurrentRevision(snapshot), images: version.images };
  if (
    isTemplateApplied &&
    !hasErrors(writeFindings) &&
    snapshot.controller.read(snapshot, revision).phase === 'promoted'
  )
    return ok({
      snapshot,
      left: [
        ...version.findings,
        ...(await checkChangedManifestObjects(cluster, snapshot.ref.namespace, spec.manifest, createApiCallTimeout())),
      ],
    });
  const analysis = await prepareMetricAnalysis(input, snapshot, {
    ...createDefaultReleaseNote(snapshot, spec.deployment),
    id: input.rolloutId,
    run: input.run,
    revision,
  });
  const findings = withoutAllowedWarnings(
    [...earlyFindings, ...downgradeAllowedErrors(writeFindings, spec.surroundings.allow), ...analysis.findings],
    spec.surroundings.allow,
  );
  return hasErrors(findings)
    ? problem(findings)
    : ok({ snapshot, version, isTemplateApplied, note: analysis.note, permissions, findings });
};

/** Builds the outcome of `command: plan` for a release that an external controller runs. */
export const buildControllerPlanOutcome = ({
  snapshot,
  note,
  version,
  permissions,
  findings,
}: ControllerPreflight): RunOutcome => {
  const plan = buildControllerPlan(snapshot, note);
  const fields = ['spec.template', `spec.template.metadata.annotations.${REVISION_ANNOTATION}`];
  const templateChange = {
    object: formatObjectRef(snapshot.controller.holder(snapshot)),
    action: 'patch',
    fields,
  } as const;
  const noteChange = {
    object: formatObjectRef(snapshot.ref),
    action: 'patch',
    fields: [`metadata.annotations.${RELEASE_NOTE_ANNOTATION}`],
  } as const;
  return {
    kind: 'planned',
    reason: createReason('planned', 'The plan was created. Nothing was changed'),
    details: {
      plan,
      findings,
      durationMs: plan.steps.reduce((sum, { intervalMs }) => sum + intervalMs, 0),
      touches: version.owner === null ? [templateChange, noteChange] : [noteChange],
      role: formatRoleYaml(permissions, snapshot.ref.namespace),
      watchdogRole: null,
      peak: null,
      foresight: null,
    },
  };
};

/** The version to release, together with the object that holds its pod template. */
interface ReleaseVersion extends ImageChoice {
  readonly holder: KubeObject;
  readonly template: UnknownRecord;
  /** The GitOps tool that would revert the pod template, or null if the action may write it. */
  readonly owner: ManagingTool | null;
}

const withContainerImages = (template: UnknownRecord, images: ImageChoice['images']): UnknownRecord => {
  const spec = asRecord(template['spec']);
  const withNewImage = (containerSpec: UnknownRecord): UnknownRecord => ({
    ...containerSpec,
    image: images.find(({ container }) => container === containerSpec['name'])?.image ?? containerSpec['image'],
  });
  const lists = ['containers', 'initContainers'].filter((list) => list in spec);
  return {
    ...template,
    spec: { ...spec, ...Object.fromEntries(lists.map((list) => [list, asRecordArray(spec[list]).map(withNewImage)])) },
  };
};

export const resolveReleaseVersion = (
  { images, manifest }: Spec,
  snapshot: ControllerPoll,
  holder: KubeObject,
): ReleaseVersion => {
  const liveState = parseDeployment(holder);
  const ref = snapshot.controller.holder(snapshot);
  const managingTool = findManagingTool(holder, [['spec', 'template']]);
  // Plain Helm is ignored, because it reverts nothing before its next upgrade.
  const owner = managingTool?.tool === 'helm' ? null : managingTool;
  if (manifest === null) {
    const imageChoice = assignImagesToContainers({ ...liveState, title: ref.kind }, images);
    return { ...imageChoice, holder, owner, template: withContainerImages(liveState.template, imageChoice.images) };
  }
  const template = withStableRestartMarkers(getManifestPodTemplate(manifest), liveState);
  const where = `${manifest.file}:${manifest.places.deployment.line}`;
  const findings =
    manifest.deployment['kind'] === ref.kind
      ? checkManifestAgainstCluster(manifest, liveState, ref.namespace)
      : [
          createFinding(
            'controller-manifest-kind',
            where,
            `The pod template is defined in ${formatObjectRef(ref)}`,
            `Use a manifest that contains that ${ref.kind}`,
          ),
        ];
  return { holder, owner, template, findings, images: listPodTemplateImages({ ...holder, spec: { template } }) };
};

/**
 * Writes the pod template and the revision annotation in one patch, which fails if the template has changed since it
 * was read.
 */
export const buildPodTemplatePatch = (
  snapshot: ControllerPoll,
  { holder, template }: ReleaseVersion,
  revisionAnnotation: string | null,
): WriteRequest => {
  const metadata = asRecord(template['metadata']);
  const otherAnnotations = omitKeys(asRecord(metadata['annotations']), new Set([REVISION_ANNOTATION]));
  const allAnnotations =
    revisionAnnotation === null ? otherAnnotations : { ...otherAnnotations, [REVISION_ANNOTATION]: revisionAnnotation };
  const annotations = Object.keys(allAnnotations).length === 0 ? undefined : allAnnotations;
  return buildJsonPatchRequest(snapshot.controller.holder(snapshot), [
    buildTestOperation('/spec/template', toJson(parseDeployment(holder).template)),
    buildAddOperation('/spec/template', toJson({ ...template, metadata: { ...metadata, annotations } })),
  ]);
};
