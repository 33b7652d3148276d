import { withoutAllowedWarnings } from '../base/findings/allow.ts';
import { collectFindings, type Finding, type ReportFinding } from '../base/findings/finding.ts';
import { hasMovingTag } from '../base/kube/image-name.ts';
import { listRequestedImages } from '../base/kube/manifest.ts';
import type { ReleaseSubject, RunOutcome } from '../base/model/outcome.ts';
import type { Spec } from '../base/model/spec.ts';

/**
 * Warns about a mutable tag. Kubernetes compares images by name, so a new build pushed under the same tag triggers no
 * rollout.
 */
const checkMutableImageTag = (spec: Spec, report: ReportFinding): void => {
  const image = listRequestedImages(spec).find(hasMovingTag);
  if (image === undefined) return;
  const message = `If ${image} was pushed again, that build was NOT released.`;
  const advice = 'Give each build a unique tag, such as the commit SHA, or use its digest.';
  report('image-mutable-tag', { where: 'image', message, advice });
};

/**
 * Builds the outcome for a release that stable already runs. `unreleasedFindings` reports differences that the release
 * would not apply.
 */
export const buildUnchangedOutcome = (
  spec: Spec,
  subject: ReleaseSubject,
  unreleasedFindings: readonly Finding[],
): RunOutcome => ({
  kind: 'unchanged',
  reason: {
    code: 'already-running',
    text: `stable already runs this ${spec.manifest === null ? 'image' : 'version'} and is ready`,
    metric: null,
  },
  subject,
  findings: withoutAllowedWarnings(
    [...collectFindings((report) => checkMutableImageTag(spec, report)), ...unreleasedFindings],
    spec.clusterOptions.allow,
  ),
});
