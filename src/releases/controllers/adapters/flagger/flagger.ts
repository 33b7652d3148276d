// The adapter for Flagger. Its behaviour follows fluxcd/flagger 1.44, pkg/controller/scheduler.go, pkg/canary/status.go
// and deployment_controller.go.

import { collectFindings, type ReportFinding } from '../../../../base/findings/finding.ts';
import { JsonPatch } from '../../../../base/kube/json-patch.ts';
import type { WriteRequest } from '../../../../base/kube/objects.ts';
import { formatObjectRef } from '../../../../base/kube/refs.ts';
import { toSanitizedLine } from '../../../../base/kube/untrusted-text.ts';
import type { ControllerSnapshot, ExternalController } from '../../../../base/ports/external-controller.ts';
import { ok, problem } from '../../../../base/util/units.ts';
import { buildBooleanSpecFieldPatch, getCountAtPointer, getStringAtPointer, isTrueAtPointer } from '../shared.ts';
import {
  buildFlaggerSteps,
  explainStalledWeights,
  getAnalysisIntervalMs,
  getFailedChecksThreshold,
  isAnalysisSkipped,
} from './analysis.ts';
import { getWarningEventListRef } from './events.ts';
import {
  ANALYSIS_PHASES,
  describeApprovalWait,
  doesTargetPodSpecDifferFromPrimary,
  getCanaryPhase,
  getPrimaryDeploymentRef,
  getTargetDeploymentRef,
  hasPromotionFailed,
  isPromotionInProgress,
  readFlaggerReleaseStatus,
  readFlaggerRevisionMarkers,
} from './status.ts';

const getApexServiceName = (snapshot: ControllerSnapshot): string =>
  getStringAtPointer(snapshot.object, '/spec/service/name') || getTargetDeploymentRef(snapshot).name;

/** Flagger has no abort command. Setting `failedChecks` to the threshold makes it roll back at its next interval. */
const buildAbortRequests = (snapshot: ControllerSnapshot): ReturnType<ExternalController['planCommand']> => {
  const { ref, object } = snapshot;
  if (isPromotionInProgress(snapshot) || isAnalysisSkipped(object))
    return problem('Flagger cannot abort a promotion. When it has finished, release the previous image');
  if (!ANALYSIS_PHASES.includes(getCanaryPhase(snapshot)))
    return problem('Flagger cannot abort before its analysis has started. The canary has no traffic yet');
  const requests: WriteRequest[] = [];
  const threshold = getFailedChecksThreshold(object);
  if (getCountAtPointer(object, '/status/failedChecks') < threshold) {
    const failedChecksPatch = JsonPatch.request(ref, [
      JsonPatch.test('/status/lastAppliedSpec', readFlaggerRevisionMarkers(snapshot).hash),
      JsonPatch.add('/status/failedChecks', threshold),
    ]);
    requests.push({ ...failedChecksPatch, subresource: 'status' });
  }
  requests.push(...buildBooleanSpecFieldPatch(snapshot, 'suspend', false));
  return ok(requests);
};

const buildFlaggerCommandRequests: ExternalController['planCommand'] = (snapshot, command) => {
  const gate = describeApprovalWait(snapshot);
  const gateProblem = problem(`Flagger is waiting for ${gate}, which only the webhook's server can approve`);
  if (command === 'abort') return buildAbortRequests(snapshot);
  if (command === 'resume') {
    if (isTrueAtPointer(snapshot.object, '/spec/suspend'))
      return ok(buildBooleanSpecFieldPatch(snapshot, 'suspend', false));
    return gate === null ? problem('the release is not paused') : gateProblem;
  }
  if (isPromotionInProgress(snapshot) || isAnalysisSkipped(snapshot.object))
    return problem('Flagger is already promoting it');
  if (command === 'pause') return ok(buildBooleanSpecFieldPatch(snapshot, 'suspend', true));
  if (getCanaryPhase(snapshot) === 'Waiting') return gateProblem;
  return ok([
    ...buildBooleanSpecFieldPatch(snapshot, 'skipAnalysis', true),
    ...buildBooleanSpecFieldPatch(snapshot, 'suspend', false),
  ]);
};

/**
 * Reports a Flagger Canary whose weights would stop increasing, so that the release would never finish. Without
 * `spec.provider` this is only a warning, because Flagger may be running with `-mesh-provider=kubernetes`, which
 * ignores the weights.
 */
const checkAnalysisCanFinish = (snapshot: ControllerSnapshot, report: ReportFinding): void => {
  const stallReason = explainStalledWeights(snapshot.object);
  if (stallReason === null) return;
  const where = formatObjectRef(snapshot.ref);
  const advice = 'Set `stepWeight`, increasing `stepWeights` or `iterations` in `spec.analysis`';
  if (getStringAtPointer(snapshot.object, '/spec/provider') !== '') {
    const message = `The release would never finish, because ${stallReason}`;
    report('flagger-never-finishes', { where, message, advice });
  } else {
    const message = `The release would never finish unless Flagger runs with \`-mesh-provider=kubernetes\`, because ${stallReason}`;
    report('flagger-never-finishes', { where, message, advice, severity: 'warning' });
  }
};

const checkCanaryReadyForRelease = (snapshot: ControllerSnapshot, report: ReportFinding): void => {
  const where = formatObjectRef(snapshot.ref);
  const kind = getStringAtPointer(snapshot.object, '/spec/targetRef/kind');
  if (kind !== 'Deployment') {
    const message = `Its \`targetRef\` is a ${toSanitizedLine(kind)}, but only a Deployment is supported`;
    report('controller-target-kind', { where, message, advice: 'Release it without this action' });
  } else if (/^(?:|Initializing|Terminat.*)$/.test(getCanaryPhase(snapshot))) {
    const message = `Flagger does not manage ${getTargetDeploymentRef(snapshot).name} yet (phase ${toSanitizedLine(getCanaryPhase(snapshot)) || 'none'}), so a new image would reach all users at once`;
    report('controller-not-ready', { where, message, advice: 'Run again when the phase is Initialized' });
  } else if (hasPromotionFailed(snapshot)) {
    const message = 'After a failed promotion the canary has all traffic, so a new image would reach all users at once';
    const advice = `Fix ${getPrimaryDeploymentRef(snapshot).name}, and set the next image manually`;
    report('flagger-failed-promotion', { where, message, advice });
  } else if (isAnalysisSkipped(snapshot.object)) {
    const message = 'Flagger skips its analysis and promotes any version that becomes ready';
    report('flagger-skip-analysis', { where, message, advice: 'Remove `spec.skipAnalysis` to get a canary analysis' });
  } else {
    checkAnalysisCanFinish(snapshot, report);
  }
};

export const flaggerController: ExternalController = {
  title: 'Flagger',
  kind: { apiVersion: 'flagger.app/v1beta1', kind: 'Canary', plural: 'canaries' },
  permissions: [
    {
      group: 'flagger.app',
      resource: 'canaries',
      verbs: ['get', 'list', 'patch'],
      why: 'follow and control the release',
    },
    { group: 'flagger.app', resource: 'canaries/status', verbs: ['patch'], why: 'abort the release' },
    { group: '', resource: 'events', verbs: [], optional: ['list'], why: 'report why a check failed' },
  ],
  // Restoring stable's pod template does not abort a Flagger release. Flagger would continue the release with pods of
  // the old version, and record the abandoned version's hash as promoted.
  abortsOnRevert: false,
  // A new release must wait until Flagger has finished promoting the previous one. The canary pods have traffic during
  // a promotion, so a new image would serve users without any analysis.
  startsWhilePromoting: false,
  owns: () => true,
  getTemplateOwner: (snapshot) => getTargetDeploymentRef(snapshot),
  listReads: (snapshot) => [getPrimaryDeploymentRef(snapshot)],
  listOptionalReads: (snapshot) => [getWarningEventListRef(snapshot)],
  checkCanStart: (snapshot) => collectFindings((report) => checkCanaryReadyForRelease(snapshot, report)),
  listSteps: ({ object }) => buildFlaggerSteps(object),
  minPollIntervalMs: ({ object }) => getAnalysisIntervalMs(object),
  readVersions: (snapshot) => ({
    stable: {
      owner: snapshot.cache.get(getPrimaryDeploymentRef(snapshot)),
      deployment: getPrimaryDeploymentRef(snapshot).name,
      service: `${getApexServiceName(snapshot)}-primary`,
    },
    canary: {
      owner: snapshot.cache.get(getTargetDeploymentRef(snapshot)),
      deployment: getTargetDeploymentRef(snapshot).name,
      service: `${getApexServiceName(snapshot)}-canary`,
    },
  }),
  getRoutePlaceholder: (snapshot) =>
    getStringAtPointer(snapshot.object, '/spec/ingressRef/name') || getApexServiceName(snapshot),
  readBaseline: readFlaggerRevisionMarkers,
  mayHaveMissed: doesTargetPodSpecDifferFromPrimary,
  buildRevisionAnnotation: (_snapshot, _images, id) => id,
  read: (snapshot, revision) => {
    const status = readFlaggerReleaseStatus(snapshot, revision);
    return isTrueAtPointer(snapshot.object, '/spec/suspend') ? { ...status, wait: 'paused' } : status;
  },
  planCommand: buildFlaggerCommandRequests,
  undo: (snapshot, command) => {
    if (command === 'pause') return buildBooleanSpecFieldPatch(snapshot, 'suspend', false);
    if (command === 'promote') return buildBooleanSpecFieldPatch(snapshot, 'skipAnalysis', false);
    return [];
  },
};
