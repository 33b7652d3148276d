import { createApiTimeout } from '../../base/calls/retry.ts';
import { downgradeAllowedErrors, withoutAllowedWarnings } from '../../base/findings/allow.ts';
import { createFinding, type Finding, hasErrors, type ReportFinding, reportTo } from '../../base/findings/finding.ts';
import { parseDeployment } from '../../base/kube/deployment.ts';
import type { Permission } from '../../base/kube/objects.ts';
import { describeManagingTool } from '../../base/kube/owner.ts';
import { areTemplatesSameVersion } from '../../base/kube/pod-template.ts';
import { formatRoleYaml } from '../../base/kube/rbac.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import { listPathsDifferingFromManifest } from '../../base/kube/written-paths.ts';
import { collectConfigChanges } from '../../base/model/config-changes.ts';
import { RELEASE_NOTE_ANNOTATION, REVISION_ANNOTATION, type ReleaseNote } from '../../base/model/controller-note.ts';
import type { RunOutcome } from '../../base/model/outcome.ts';
import { toJson } from '../../base/util/shape.ts';
import { checkRbacPermissions } from '../../preflight/permissions/rbac.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import { findConfigChanges } from '../../preflight/target/config-changes.ts';
import { checkChangedObjects } from '../../preflight/target/other-resources.ts';
import { checkPodTemplate } from '../../preflight/target/validate-references.ts';
import { createOutcomeReason, getRevisionAnnotation, podTemplateMatchesRevision } from './adapters/shared.ts';
import type { ControllerPoll } from './context.ts';
import { findPodTemplateObject, findVersionPodOwner, pollController } from './observe.ts';
import {
  type ControllerReleaseInput,
  explainUnreachableUntilWeight,
  listControllerPermissions,
  prepareMetricAnalysis,
} from './prepare.ts';
import { readReleaseNote } from './release-note.ts';
import { buildPodTemplatePatch, type ReleaseVersion, resolveReleaseVersion } from './release-version.ts';
import { buildControllerPlan, createControllerReleaseNoteFromCluster, readCurrentRevision } from './track.ts';
import { listActiveCommands } from './write.ts';

/** A Flagger or Argo Rollouts release that has passed its pre-flight checks. */
export interface ControllerPreflight {
  readonly kind: 'ready';
  readonly snapshot: ControllerPoll;
  readonly version: ReleaseVersion;
  /** True if the pod template already has the requested version. */
  readonly isTemplateApplied: boolean;
  readonly releaseAnnotation: ReleaseNote;
  readonly permissions: readonly Permission[];
  readonly findings: readonly Finding[];
}

export type ControllerPreflightResult =
  | ControllerPreflight
  | { readonly kind: 'rejected'; readonly findings: readonly Finding[] }
  /**
   * The requested version is already promoted, so nothing is released. `left` holds findings about the remaining
   * differences between the inputs and the cluster.
   */
  | { readonly kind: 'unchanged'; readonly snapshot: ControllerPoll; readonly left: readonly Finding[] };

const checkControllerCompatibility = (
  { spec }: ControllerReleaseInput,
  snapshot: ControllerPoll,
  { templateWorkload, images }: ReleaseVersion,
  report: ReportFinding,
): void => {
  const where = formatObjectRef(snapshot.ref);
  const untilProblem = explainUnreachableUntilWeight(snapshot, spec.policy.until);
  if (untilProblem !== null) {
    const advice = 'Use one of those weights, or `promotion`';
    report('controller-until-weight', { where: 'until', message: untilProblem, advice });
  }

  if (spec.analysis.podsMode !== undefined) {
    const message = `${snapshot.controller.title} already monitors the pods of ${where}, so \`preset: pods\` is not supported`;
    report('controller-pods-preset', { where: 'metrics', message, advice: 'Remove `preset: pods`' });
  }

  if (spec.analysis.logs !== undefined) {
    const message = `${snapshot.controller.title} runs the release of ${where}, where \`preset: logs\` is not supported`;
    report('controller-logs-preset', { where: 'metrics', message, advice: 'Remove `preset: logs`' });
  }

  const previousNote = readReleaseNote(snapshot.object);
  // If this action paused the previous release, that pause is lifted when the new release starts. A pause set by a user
  // or another tool is never lifted, so it blocks the new release.
  const isPausedByAction = previousNote !== null && listActiveCommands(previousNote).includes('pause');
  const isPaused = snapshot.controller.read(snapshot, readCurrentRevision(snapshot)).wait === 'paused';
  const isPausedByUser = isPaused && !isPausedByAction;
  if (isPausedByUser && !podTemplateMatchesRevision(templateWorkload, { images, annotationValue: null })) {
    const message = `${where} is paused or suspended, so nothing would be released`;
    report('controller-paused', { where, message, advice: 'Resume it, then run again' });
  }
};

/**
 * Dry-runs the pod template patch, to learn whether the API server accepts it and which defaults it adds. If a GitOps
 * tool manages the template, no request is sent and the images are compared instead.
 */
const dryRunTemplateWrite = async (
  input: ControllerReleaseInput,
  snapshot: ControllerPoll,
  version: ReleaseVersion,
  report: ReportFinding,
): Promise<Pick<ControllerPreflight, 'isTemplateApplied'> & Pick<ReleaseNote, 'configChanges'>> => {
  const { cluster, spec } = input;
  const { templateWorkload, images, gitOpsTool, template } = version;
  const liveTemplate = parseDeployment(templateWorkload).template;
  if (gitOpsTool !== null) {
    const isTemplateApplied = podTemplateMatchesRevision(templateWorkload, { images, annotationValue: null });
    const isAlreadyStable =
      isTemplateApplied &&
      podTemplateMatchesRevision(findVersionPodOwner(snapshot, 'stable'), { images, annotationValue: null });
    if (
      isAlreadyStable &&
      spec.manifest !== null &&
      listPathsDifferingFromManifest(liveTemplate, template, '').length > 0
    ) {
      const message = `${describeManagingTool(gitOpsTool)} manages the pod template, so releases are detected by their images. The manifest does not change any image`;
      const advice = 'Run the action only for releases that change an image';
      report('controller-manifest-same-images', { where: spec.manifest.file, message, advice });
    }
    return { isTemplateApplied };
  }
  const write = buildPodTemplatePatch(snapshot, version, getRevisionAnnotation(templateWorkload));
  const response = await cluster.send(write, { dryRun: true, signal: createApiTimeout() });
  if (response.kind !== 'ok') {
    const rejection = toApiErrorFinding(response, formatObjectRef(write.ref), cluster.server);
    report(rejection.rule, rejection);
    return { isTemplateApplied: false };
  }
  const request = { cluster, spec, namespace: snapshot.ref.namespace, signal: createApiTimeout() };
  const newTemplate = parseDeployment(response.value).template;
  const isTemplateApplied = areTemplatesSameVersion(newTemplate, liveTemplate);
  if (spec.manifest === null) return { isTemplateApplied };
  await checkPodTemplate(request, toJson(template), report);
  // During and after a failed release, the live template is not stable's, so a comparison would name the wrong keys.
  const isLiveTemplateStable = snapshot.controller.read(snapshot, readCurrentRevision(snapshot)).phase === 'promoted';
  return {
    isTemplateApplied,
    configChanges: isLiveTemplateStable
      ? await findConfigChanges(request, liveTemplate, newTemplate)
      : collectConfigChanges([]),
  };
};

const explainControllerReadFailure = async (
  input: ControllerReleaseInput,
  snapshot: ControllerPoll,
  failure: Finding,
): Promise<readonly Finding[]> => {
  if (failure.code !== 'forbidden') return [failure];
  const permissions = listControllerPermissions(snapshot, { starts: true, steers: true });
  const rbacFindings = await checkRbacPermissions(
    input.cluster,
    permissions,
    snapshot.ref.namespace,
    createApiTimeout(),
  );
  return rbacFindings.length === 0 ? [failure] : rbacFindings;
};

/** Runs the pre-flight checks for an external controller's release, without writing. */
export const runControllerPreflight = async (
  input: ControllerReleaseInput,
  initialSnapshot: ControllerPoll,
): Promise<ControllerPreflightResult> => {
  const { spec, cluster } = input;
  const pollResponse = await pollController(input, initialSnapshot);
  if (pollResponse.kind !== 'ok') {
    const failure = toApiErrorFinding(pollResponse, formatObjectRef(initialSnapshot.ref), cluster.server);
    return { kind: 'rejected', findings: await explainControllerReadFailure(input, initialSnapshot, failure) };
  }

  const snapshot = pollResponse.value;
  const holder = findPodTemplateObject(snapshot);
  const obstacles = snapshot.controller.checkCanStart(snapshot);
  if (holder === null) {
    if (hasErrors(obstacles)) return { kind: 'rejected', findings: obstacles };
    const message = `${formatObjectRef(snapshot.controller.getTemplateOwner(snapshot))} does not exist`;
    const finding = createFinding('controller-target-missing', { where: formatObjectRef(snapshot.ref), message });
    return { kind: 'rejected', findings: [finding] };
  }

  const versionFindings: Finding[] = [];
  const version = resolveReleaseVersion(spec, snapshot, holder, reportTo(versionFindings));
  const startsRelease = version.gitOpsTool === null;
  const permissions = [
    ...listControllerPermissions(snapshot, { starts: startsRelease, steers: startsRelease || spec.metrics.length > 0 }),
    ...input.providerPermissions,
  ];
  const earlyFindings = [...obstacles, ...versionFindings];
  checkControllerCompatibility(input, snapshot, version, reportTo(earlyFindings));
  earlyFindings.push(...(await checkRbacPermissions(cluster, permissions, snapshot.ref.namespace, createApiTimeout())));
  if (hasErrors(earlyFindings))
    return { kind: 'rejected', findings: withoutAllowedWarnings(earlyFindings, spec.clusterOptions.allow) };

  const writeFindings: Finding[] = [];
  const { isTemplateApplied, configChanges } = await dryRunTemplateWrite(
    input,
    snapshot,
    version,
    reportTo(writeFindings),
  );
  const revision = { ...readCurrentRevision(snapshot), images: version.images };
  if (
    isTemplateApplied &&
    !hasErrors(writeFindings) &&
    snapshot.controller.read(snapshot, revision).phase === 'promoted'
  ) {
    const otherChanges = await checkChangedObjects(cluster, snapshot.ref.namespace, spec.manifest, createApiTimeout());
    return { kind: 'unchanged', snapshot, left: [...versionFindings, ...otherChanges] };
  }

  const analysis = await prepareMetricAnalysis(input, snapshot, {
    ...createControllerReleaseNoteFromCluster(snapshot, spec.deployment),
    id: input.rolloutId,
    run: input.run,
    revision,
    ...(configChanges && { configChanges }),
  });
  const findings = withoutAllowedWarnings(
    [...earlyFindings, ...downgradeAllowedErrors(writeFindings, spec.clusterOptions.allow), ...analysis.findings],
    spec.clusterOptions.allow,
  );
  if (hasErrors(findings)) return { kind: 'rejected', findings };
  return {
    kind: 'ready',
    snapshot,
    version,
    isTemplateApplied,
    releaseAnnotation: analysis.note,
    permissions,
    findings,
  };
};

/** Builds the outcome of `command: plan` for a release that an external controller runs. */
export const buildControllerPlanOutcome = ({
  snapshot,
  releaseAnnotation,
  version,
  permissions,
  findings,
}: ControllerPreflight): RunOutcome => {
  const plan = buildControllerPlan(snapshot, releaseAnnotation);
  const writtenPaths = ['spec.template', `spec.template.metadata.annotations.${REVISION_ANNOTATION}`];
  const templateChange = {
    object: formatObjectRef(snapshot.controller.getTemplateOwner(snapshot)),
    action: 'patch',
    writtenPaths,
  } as const;
  const noteChange = {
    object: formatObjectRef(snapshot.ref),
    action: 'patch',
    writtenPaths: [`metadata.annotations.${RELEASE_NOTE_ANNOTATION}`],
  } as const;
  return {
    kind: 'planned',
    reason: createOutcomeReason('planned', 'The plan was created. Nothing was changed'),
    details: {
      plan,
      findings,
      minDurationMs: plan.steps.reduce((sum, { intervalMs }) => sum + intervalMs, 0),
      writtenObjects: version.gitOpsTool === null ? [templateChange, noteChange] : [noteChange],
      rbacRoleYaml: formatRoleYaml(permissions, snapshot.ref.namespace),
      watchdogRbacYaml: null,
      peakResources: null,
      forecast: null,
    },
  };
};
