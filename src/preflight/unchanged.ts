import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { isMoving } from '../kube/objects/image-name.ts';
import { requestedImages } from '../kube/objects/manifest.ts';
import type { Outcome, Subject } from '../rollout/model/outcome.ts';
import type { Spec } from '../rollout/model/spec.ts';

/** The cluster knows an image by its name: another one under the same name changes nothing that could be rolled out. */
const pushedAgain = (spec: Spec): readonly Finding[] => {
  const image = requestedImages(spec).find(isMoving);
  if (image === undefined) return [];
  const text = `If ${image} was pushed again, that build was NOT released.`;
  const next = 'Give each build a unique tag, such as the commit SHA, or use its digest.';
  return [finding('image-mutable-tag', 'image', text, next)];
};

/** Stable already runs what was requested. `left`: differences that a release would not apply. */
export const unchanged = (spec: Spec, subject: Subject, left: readonly Finding[]): Outcome => ({
  kind: 'unchanged',
  reason: {
    code: 'already-running',
    text: `stable already runs this ${spec.manifest === null ? 'image' : 'version'} and is ready`,
    metric: null,
  },
  subject,
  findings: withoutAcknowledged([...pushedAgain(spec), ...left], spec.surroundings.allow),
});
