// Implements `require-analysis` as far as pre-flight can. The rollout itself checks that the metrics had data.

import { type Finding, type ReportFinding, reportTo } from '../../base/findings/finding.ts';
import { listNamedDeployments } from '../../base/model/group.ts';
import { NOT_ANALYSED_TEXTS } from '../../base/model/not-analysed.ts';
import type { Spec } from '../../base/model/spec.ts';
import { endsAtVerdict } from '../../base/model/until-verdict.ts';
import { findWhyPlanCannotAnalyse } from '../../core/rollout/status.ts';
import { checkAppsAreNew } from './existing-app.ts';
import type { ReleaseInput } from './release-input.ts';
import { type ReleasePreflight, selectMemberInput } from './whole-release-preflight.ts';

/** Lists the named Deployments that the release, or the user's deploy command, would create. */
export const listNewDeployments = (spec: Spec, preflight: ReleasePreflight): readonly string[] => {
  switch (preflight.kind) {
    case 'unchanged':
      return [];
    case 'first':
      return [spec.deployment];
    case 'direct':
      return preflight.planned.plan.isFirst
        ? listNamedDeployments(spec)
        : (preflight.planned.plan.newDeployments ?? []);
    case 'ready':
      return preflight.members[0]?.plan.target.wholeRelease?.newDeployments ?? [];
    case 'rejected': {
      const errors = preflight.findings.filter(({ severity }) => severity === 'error');
      const isMissing = errors.every(({ rule }) => rule === 'deployment-missing' || rule === 'namespace-missing');
      return endsAtVerdict(spec) && errors.length > 0 && isMissing ? listNamedDeployments(spec) : [];
    }
  }
};

const checkAnalysisIsPossible = (input: ReleaseInput, preflight: ReleasePreflight, report: ReportFinding): void => {
  const { spec } = input;
  // A rollback brings back a Deployment that the last release deleted, and no canary could test that.
  for (const name of spec.command === 'rollback' ? [] : listNewDeployments(spec, preflight)) {
    if (selectMemberInput(input, name).spec.policy.analysis !== 'required') continue;
    report('analysis-required', {
      where: `Deployment ${name}`,
      code: 'deployment-not-found',
      message: `\`require-analysis\` is set, but Deployment ${name} has no stable to compare a canary with.`,
      advice: 'Check `deployment`, `namespace` and the cluster. For its first release, set `skip-analysis`.',
    });
  }
  for (const { plan } of preflight.kind === 'ready' ? preflight.members : []) {
    const cause = plan.policy.analysis === 'required' ? findWhyPlanCannotAnalyse(plan) : null;
    if (cause === null) continue;
    report('analysis-required', {
      where: `Deployment ${plan.target.deployment}`,
      message: `\`require-analysis\` is set, but ${plan.target.deployment} would not be analysed, because ${NOT_ANALYSED_TEXTS[cause]}.`,
      advice: 'Give `metrics` an entry that can stop the canary. To release without analysis, set `skip-analysis`.',
    });
  }
};

/** Finds the reasons why a release that pre-flight lets through would miss an analysis that the user expects. */
export const checkReleaseGetsAnalysis = async (
  input: ReleaseInput,
  namespace: string,
  preflight: ReleasePreflight,
): Promise<readonly Finding[]> => {
  const { spec } = input;
  const newDeployments = endsAtVerdict(spec) && !spec.skipsAnalysis ? listNewDeployments(spec, preflight) : [];
  const findings = [...(await checkAppsAreNew(input, namespace, newDeployments))];
  checkAnalysisIsPossible(input, preflight, reportTo(findings));
  return findings;
};
