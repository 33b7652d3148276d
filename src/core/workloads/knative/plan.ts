// Plans the API requests for each stage of a Knative Service's rollout.

import { buildFencingTokenPath, type FencingGuard, readFencingToken } from '../../../base/kube/fencing-tokens.ts';
import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import {
  buildKnativeServiceRef,
  findTrafficEntryIndexes,
  getKnativeTemplate,
  isSameKnativeTemplate,
  pinTrafficEntryToRevision,
  readKnativeTraffic,
} from '../../../base/kube/knative.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { formatObjectRef } from '../../../base/kube/refs.ts';
import type { WorkloadStage } from '../../../base/model/rollout.ts';
import type { Target } from '../../../base/model/target.ts';
import { toJson } from '../../../base/util/shape.ts';
import { type Json, ok, problem } from '../../../base/util/units.ts';
import type { PlannedRequests } from '../base/requests.ts';
import { isTrafficPinnedInSpec } from './read.ts';

const buildKnativeServicePatchWithLockTest = (
  service: KubeObject,
  target: Target,
  guard: FencingGuard,
  operations: readonly PatchOperation[],
): PlannedRequests => {
  const ref = buildKnativeServiceRef(target);
  return ok([
    JsonPatch.request(ref, [
      JsonPatch.test('/metadata/uid', service.metadata.uid ?? ''),
      JsonPatch.test('/metadata/generation', service.metadata.generation ?? 0),
      JsonPatch.test(buildFencingTokenPath(ref.kind, guard.holder), guard.holder.value),
      ...operations,
    ]),
  ]);
};

/**
 * Pins the traffic to the serving revision by name. With `latestRevision: true`, a new revision would get all traffic
 * as soon as it is ready.
 */
const planPinTrafficToStable = (service: KubeObject, target: Target, guard: FencingGuard): PlannedRequests => {
  const entries = readKnativeTraffic(service);
  if (entries === null)
    return problem(`${formatObjectRef(buildKnativeServiceRef(target))}: spec.traffic cannot be parsed`);
  if (isTrafficPinnedInSpec(service, target)) return ok([]);
  const tag = entries.find(({ percent }) => percent > 0)?.tag ?? '';
  const { stable } = findTrafficEntryIndexes(entries, target, tag);
  const traffic = entries.map(
    (entry, index): Json =>
      index === stable
        ? pinTrafficEntryToRevision(entry, target.revisions?.stable ?? '', entry.percent)
        : toJson(entry.rawEntry),
  );
  return buildKnativeServicePatchWithLockTest(service, target, guard, [JsonPatch.add('/spec/traffic', traffic)]);
};

const planKnativeTemplateReplacement = (
  service: KubeObject,
  target: Target,
  guard: FencingGuard,
  template: Json,
): PlannedRequests =>
  buildKnativeServicePatchWithLockTest(service, target, guard, [
    JsonPatch.test('/spec/template', toJson(getKnativeTemplate(service))),
    JsonPatch.add('/spec/template', template),
  ]);

const planCanaryRevision = (service: KubeObject, target: Target, guard: FencingGuard): PlannedRequests => {
  const where = formatObjectRef(buildKnativeServiceRef(target));
  const currentTemplate = getKnativeTemplate(service);
  if (isSameKnativeTemplate(currentTemplate, target.revisions?.newVersion)) return ok([]);
  // Changes by others are looked for only after this run has locked the Knative Service. Before that, the write is only
  // a dry run, and an unexpected template is the new one as a webhook rewrote it.
  if (readFencingToken(service, guard.holder) === guard.holder.value) {
    if (!isSameKnativeTemplate(currentTemplate, target.revisions?.previousVersion))
      return problem(`the template of ${where} was changed outside this rollout`);
    if (!isTrafficPinnedInSpec(service, target))
      return problem(
        `${where} would send all traffic to a new revision, because \`latestRevision: true\` was restored outside this rollout`,
      );
  }
  return planKnativeTemplateReplacement(service, target, guard, target.revisions?.newVersion ?? null);
};

/**
 * Restores the old template only if the Service still has the released one, so that a newer deployment by someone else
 * is kept.
 */
const planKnativeTemplateRestore = (service: KubeObject, target: Target, guard: FencingGuard): PlannedRequests =>
  isSameKnativeTemplate(getKnativeTemplate(service), target.revisions?.newVersion)
    ? planKnativeTemplateReplacement(service, target, guard, target.revisions?.previousVersion ?? null)
    : ok([]);

/**
 * Plans the API requests for one stage of a Knative rollout, such as creating the canary revision. Only the Knative
 * Service is written, because Knative creates, scales and removes everything else.
 */
export const planKnativeStage = (
  cache: ObjectCache,
  target: Target,
  stage: WorkloadStage,
  guard: FencingGuard,
): PlannedRequests => {
  const service = cache.get(buildKnativeServiceRef(target));
  if (service === null) return problem(`${formatObjectRef(buildKnativeServiceRef(target))} does not exist.`);
  switch (stage.kind) {
    case 'pin':
      return planPinTrafficToStable(service, target, guard);
    case 'canary':
      return planCanaryRevision(service, target, guard);
    case 'withdraw':
      return planKnativeTemplateRestore(service, target, guard);
    default:
      return ok([]);
  }
};
