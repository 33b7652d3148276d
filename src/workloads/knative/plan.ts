import { type Guard, markOn, markPath } from '../../kube/objects/fencing-tokens.ts';
import { addAt, jsonPatch, type Operation, testOf } from '../../kube/objects/json-patch.ts';
import { isSameTemplate, knativeRef, pinned, placesIn, templateOf, trafficOf } from '../../kube/objects/knative.ts';
import { type KubeObject, type ObjectCache, objectIn, refText } from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { WorkloadStage } from '../../rollout/model/rollout.ts';
import { type Json, ok, problem } from '../../util/units.ts';
import { toJson } from '../deployment/read/shape.ts';
import type { Requests } from '../requests.ts';
import { isPinned } from './read.ts';

const patch = (service: KubeObject, target: Target, guard: Guard, operations: readonly Operation[]): Requests => {
  const ref = knativeRef(target);
  return ok([
    jsonPatch(ref, [
      testOf('/metadata/uid', service.metadata.uid ?? ''),
      testOf('/metadata/generation', service.metadata.generation ?? 0),
      testOf(markPath(ref.kind, guard.holder), guard.holder.value),
      ...operations,
    ]),
  ]);
};

/** Names the revision that has the traffic: `latestRevision: true` gives a new one everything as soon as it is ready. */
const planPin = (service: KubeObject, target: Target, guard: Guard): Requests => {
  const entries = trafficOf(service);
  if (entries === null) return problem(`${refText(knativeRef(target))}: spec.traffic cannot be read`);
  if (isPinned(service, target)) return ok([]);
  const tag = entries.find(({ percent }) => percent > 0)?.tag ?? '';
  const { stable } = placesIn(entries, target, tag);
  const list = entries.map(
    (entry, index): Json =>
      index === stable ? pinned(entry, target.succeeds?.stable ?? '', entry.percent) : toJson(entry.fields),
  );
  return patch(service, target, guard, [addAt('/spec/traffic', list)]);
};

const replace = (service: KubeObject, target: Target, guard: Guard, template: Json): Requests =>
  patch(service, target, guard, [
    testOf('/spec/template', toJson(templateOf(service))),
    addAt('/spec/template', template),
  ]);

const planCanary = (service: KubeObject, target: Target, guard: Guard): Requests => {
  const where = refText(knativeRef(target));
  const now = templateOf(service);
  if (isSameTemplate(now, target.succeeds?.released)) return ok([]);
  // Before the rollout has claimed it, this is only ever sent dry: then another template is what a webhook makes of ours.
  if (markOn(service, guard.holder) === guard.holder.value) {
    if (!isSameTemplate(now, target.succeeds?.before)) return problem(`somebody changed the template of ${where}`);
    if (!isPinned(service, target))
      return problem(`${where} would give a new revision all traffic: somebody put \`latestRevision: true\` back`);
  }
  return replace(service, target, guard, target.succeeds?.released ?? null);
};

/** What somebody else has deployed since is theirs, and stays. */
const planWithdrawal = (service: KubeObject, target: Target, guard: Guard): Requests =>
  isSameTemplate(templateOf(service), target.succeeds?.released)
    ? replace(service, target, guard, target.succeeds?.before ?? null)
    : ok([]);

/** Requests that bring the stage about. Knative makes, scales and removes everything but the Service itself. */
export const plan = (cache: ObjectCache, target: Target, stage: WorkloadStage, guard: Guard): Requests => {
  const service = objectIn(cache, knativeRef(target));
  if (service === null) return problem(`${refText(knativeRef(target))} does not exist.`);
  switch (stage.kind) {
    case 'pin':
      return planPin(service, target, guard);
    case 'canary':
      return planCanary(service, target, guard);
    case 'withdraw':
      return planWithdrawal(service, target, guard);
    default:
      return ok([]);
  }
};
