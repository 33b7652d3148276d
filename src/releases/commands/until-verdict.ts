// Decides the runs with `until: verdict` that start no canary. They write nothing to the cluster.

import { isListedInAllowInput, withoutAllowedWarnings } from '../../base/findings/allow.ts';
import { createFinding, type Finding, formatWarningText } from '../../base/findings/finding.ts';
import { hashTestedVersion } from '../../base/model/failed-version.ts';
import type { FirstRelease, ReleaseSubject, RunOutcome } from '../../base/model/outcome.ts';
import { rejectWithFindings } from '../../base/model/rejection.ts';
import { formatDuration } from '../../base/util/format.ts';
import type { ReleaseInput } from './release-input.ts';
import { listNewDeployments } from './require-analysis.ts';
import { explainWhyNoCanary, listPlannedImages } from './whole-release.ts';
import { createWholeReleaseLogger } from './whole-release-logger.ts';
import type { CanaryPlans, ReleasePreflight } from './whole-release-preflight.ts';

const buildOutcomeWithoutCanary = (
  input: ReleaseInput,
  subject: ReleaseSubject,
  text: string,
  allFindings: readonly Finding[],
): FirstRelease => {
  const { spec, rolloutId } = input;
  const isPlan = spec.command === 'plan';
  const findings = withoutAllowedWarnings(allFindings, spec.clusterOptions.allow);
  const logWarning = createWholeReleaseLogger(input, 'warning');
  for (const finding of findings) if (!isPlan && finding.severity === 'warning') logWarning(formatWarningText(finding));
  return {
    kind: 'first-release',
    status: isPlan ? 'planned' : 'passed',
    reason: { code: isPlan ? 'planned' : 'nothing-to-test', text, metric: null },
    subject,
    rolloutId,
    times: null,
    findings,
    role: null,
    isDeployedByOtherTool: true,
  };
};

/**
 * Flux's recommended settings retry a failed upgrade for ever, so the block has no time limit (fluxcd/helm-controller,
 * docs/spec/v2/helmreleases.md).
 */
const rejectFailedVersion = async (
  { spec, clock, listPastReleases, isUnattended }: ReleaseInput,
  { members }: CanaryPlans,
  subject: ReleaseSubject,
): Promise<RunOutcome | null> => {
  const target = members[0]?.plan.target;
  if (target === undefined || !isUnattended || spec.skipsAnalysis) return null;
  if (isListedInAllowInput('version-already-failed', spec.clusterOptions.allow)) return null;
  const versions = await listPastReleases?.(target.namespace, target.deployment);
  const failure = versions?.find(({ failedVersionHash }) => failedVersionHash === hashTestedVersion(members));
  if (failure === undefined) return null;
  const ageMs = Math.max(0, clock.now() - Date.parse(failure.finishedAt));
  const finding = createFinding('version-already-failed', {
    where: `Deployment ${target.namespace}/${target.deployment}`,
    message: `The canary of this version was rolled back ${formatDuration(ageMs)} ago. ${failure.reason}`,
    advice:
      'Release a fix, or revert the commit. To test the same version again, add `--allow version-already-failed`.',
  });
  return rejectWithFindings([finding], subject);
};

/** Returns the outcome if there is nothing to test or the verdict is already known, and otherwise null. */
export const findVerdictWithoutCanary = async (
  input: ReleaseInput,
  preflight: ReleasePreflight,
  subject: ReleaseSubject,
): Promise<RunOutcome | null> => {
  const firstReleaseText = `Deployment ${subject.namespace}/${subject.deployment} does not exist, so this is taken for its first release`;
  switch (preflight.kind) {
    case 'unchanged':
      return null;
    case 'ready':
      return rejectFailedVersion(input, preflight, subject);
    case 'first':
      return buildOutcomeWithoutCanary(input, subject, firstReleaseText, preflight.findings);
    case 'direct': {
      const { plan, warnings } = preflight.planned;
      const text = plan.isFirst ? firstReleaseText : explainWhyNoCanary(preflight);
      const { helm: _helm, extendedObjects: _extended, ...rest } = plan;
      const changes = plan.changes.map((change) => ({ ...change, when: 'after' as const }));
      return {
        ...buildOutcomeWithoutCanary(input, subject, text, warnings),
        wholeRelease: { ...rest, changes, migrations: [], configCopies: [], isDeployedByOtherTool: true },
        ...(preflight.obstacle && {
          noCanaryCause: 'no-canary',
          subject: { ...subject, images: listPlannedImages(input.spec, preflight.planned) },
        }),
      };
    }
    case 'rejected': {
      if (listNewDeployments(input.spec, preflight).length === 0) return null;
      // The wrong cluster looks like a first release, so the finding stays as a warning.
      const errors = preflight.findings.filter(({ severity }) => severity === 'error');
      const warnings = errors.map((finding): Finding => ({ ...finding, severity: 'warning' }));
      return buildOutcomeWithoutCanary(input, subject, firstReleaseText, warnings);
    }
  }
};
