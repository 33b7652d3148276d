// A field manager with another name than kubectl's may be the team's deploy step, or a controller. Its fields are kept,
// and the user is told.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { describeFieldManager } from '../../../base/kube/field-managers.ts';
import { type KubeObject, readLastAppliedConfig } from '../../../base/kube/objects.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { simulateKubectlApply } from '../objects/apply.ts';
import { KUBECTL_APPLY_MANAGER, listApplyManagers, withoutDroppedFields } from '../objects/managed-fields.ts';
import { formatObjectName, type PlannedObject } from './compare.ts';

const findManagerOfExtraFields = (live: KubeObject, desired: KubeObject): string | undefined => {
  const managers = listApplyManagers(live);
  if (readLastAppliedConfig(live) !== null || managers.includes(KUBECTL_APPLY_MANAGER)) return undefined;
  const next = simulateKubectlApply(desired, live);
  return managers.find((manager) => {
    const nextWithoutFields = simulateKubectlApply(desired, withoutDroppedFields(live, desired, manager));
    return toCanonicalJson(nextWithoutFields) !== toCanonicalJson(next);
  });
};

export const checkFieldsOfOtherApplyManagers = (items: readonly PlannedObject[], report: ReportFinding): void => {
  for (const { ref, live, desired } of items) {
    const manager = live === null ? undefined : findManagerOfExtraFields(live, desired);
    if (manager === undefined) continue;
    const where = formatObjectName(ref);
    const message = `${where} keeps fields that the files do not have, because ${describeFieldManager(manager)} applied them`;
    const advice = 'If the files once had them, remove them with `kubectl edit`';
    report('apply-keeps-fields', { where, message, advice });
  }
};
