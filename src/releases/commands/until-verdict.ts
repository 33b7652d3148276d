// Decides the runs with `until: verdict` that start no canary. They write nothing to the cluster.

import { isListedInAllowInput, withoutAllowedWarnings } from '../../base/findings/allow.ts';
import { createFinding, type Finding, formatWarningText } from '../../base/findings/finding.ts';
import { hashTestedVersion } from '../../base/model/failed-version.ts';
import type { FirstRelease, ReleaseSubject, RunOutcome } from '../../base/model/outcome.ts';
import { rejectWithFindings } from '../../base/model/rejection.ts';
import { formatDuration } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import type { ReleaseInput } from './release-input.ts';
import { createWholeReleaseLogger } from './whole-release-logger.ts';
import type { CanaryPlans, ReleasePreflight } from './whole-release-preflight.ts';

/**
 * Argo CD repeats a failed automated sync five times within minutes (`autoSync` in controller/appcontroller.go). A
 * person who syncs after this time gets another canary.
 */
const FAILED_VERSION_BLOCK_MS: Ms = 60 * 60_000;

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

const rejectRecentlyFailedVersion = async (
  { spec, clock, listFailedVersions }: ReleaseInput,
  { members }: CanaryPlans,
  subject: ReleaseSubject,
): Promise<RunOutcome | null> => {
  const target = members[0]?.plan.target;
  if (target === undefined || listFailedVersions === undefined) return null;
  if (isListedInAllowInput('version-already-failed', spec.clusterOptions.allow)) return null;
  const versions = await listFailedVersions(target.namespace, target.deployment);
  const failure = versions.find(({ hash }) => hash === hashTestedVersion(members));
  if (failure === undefined) return null;
  const ageMs = Math.max(0, clock.now() - failure.failedAt);
  if (ageMs >= FAILED_VERSION_BLOCK_MS) return null;
  const finding = createFinding('version-already-failed', {
    where: `Deployment ${target.namespace}/${target.deployment}`,
    message: `The canary of this version was rolled back ${formatDuration(ageMs)} ago. ${failure.reason}`,
    advice: `Release a fix, or revert the commit. The same version is tested again in ${formatDuration(FAILED_VERSION_BLOCK_MS - ageMs)}, or at once with \`--allow version-already-failed\`.`,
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
      return rejectRecentlyFailedVersion(input, preflight, subject);
    case 'first':
      return buildOutcomeWithoutCanary(input, subject, firstReleaseText, preflight.findings);
    case 'direct': {
      const { plan, warnings } = preflight.planned;
      const text = plan.isFirst ? firstReleaseText : "Stable's pods do not change";
      const changes = plan.changes.map((change) => ({ ...change, when: 'after' as const }));
      const { via, digest } = plan;
      const wholeRelease = {
        via,
        digest,
        changes,
        migrations: [],
        configCopies: [],
        isDeployedByOtherTool: true,
      } as const;
      return { ...buildOutcomeWithoutCanary(input, subject, text, warnings), wholeRelease };
    }
    case 'rejected': {
      const errors = preflight.findings.filter(({ severity }) => severity === 'error');
      if (
        errors.length === 0 ||
        errors.some(({ rule }) => rule !== 'deployment-missing' && rule !== 'namespace-missing')
      )
        return null;
      // A misspelt name looks like a first release, so the finding stays as a warning.
      const warnings = errors.map((finding): Finding => ({ ...finding, severity: 'warning' }));
      return buildOutcomeWithoutCanary(input, subject, firstReleaseText, warnings);
    }
  }
};
