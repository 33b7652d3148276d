import type { Finding } from '../../../findings/finding.ts';
import { finding } from '../../../findings/finding.ts';
import { type ObjectRef, refText } from '../../../kube/objects/objects.ts';
import { cohortText } from '../../../rollout/model/cohort-text.ts';
import type { Cohort } from '../../../rollout/model/traffic.ts';

/** `why` is a clause about the route. */
export const cannotPreview = (ref: ObjectRef, why: string, cohort: Cohort): Finding =>
  finding(
    'preview-route-unsupported',
    refText(ref),
    `${refText(ref)} cannot lead requests with ${cohortText(cohort)} to the new version: ${why}`,
    'Choose another header or cookie, or leave `preview` or `match` out.',
  );
