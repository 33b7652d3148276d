// Which revision a Canary's status describes.
// Facts: fluxcd/flagger 1.44, pkg/controller/scheduler.go, pkg/canary/status.go, spec.go and util.go.

import { conditionOf } from '../../../kube/objects/conditions.ts';
import { entriesOf, pathOf } from '../../../kube/objects/field-managers.ts';
import { valueAt } from '../../../kube/objects/json-patch.ts';
import { DEPLOYMENT, type ObjectRef, objectIn, objectRef } from '../../../kube/objects/objects.ts';
import type { ControllerSnapshot } from '../../../ports/external-controller.ts';
import type { Revision } from '../../../rollout/model/external-note.ts';
import { canonical, fieldsOf, textOf } from '../../../util/shape.ts';
import { textAt } from '../shared.ts';

export const targetOf = ({ ref, object }: ControllerSnapshot, suffix = ''): ObjectRef =>
  objectRef(DEPLOYMENT, ref.namespace, `${textAt(object, '/spec/targetRef/name')}${suffix}`);
export const primaryOf = (snapshot: ControllerSnapshot): ObjectRef => targetOf(snapshot, '-primary');
export const phaseOf = ({ object }: ControllerSnapshot): string => textAt(object, '/status/phase');

export const isPromoting = (snapshot: ControllerSnapshot): boolean =>
  ['Promoting', 'Finalising'].includes(phaseOf(snapshot));

/** Flagger gives the primary's pods a new id at each promotion, and at no other time. */
const promotionId = (snapshot: ControllerSnapshot): string =>
  textOf(
    valueAt(objectIn(snapshot.seen, primaryOf(snapshot)) ?? {}, '/spec/template/metadata/annotations/flagger-id'),
  ) ?? '';

/** The hash cannot be computed outside of Go, only compared. `tick` goes on while the phase is Failed; `turn` does not. */
export const baseline = (
  snapshot: ControllerSnapshot,
): Readonly<Record<'hash' | 'turn' | 'tick' | 'promotion', string>> => ({
  hash: textAt(snapshot.object, '/status/lastAppliedSpec'),
  turn: textOf(conditionOf(snapshot.object['status'], 'Promoted')?.['lastUpdateTime']) ?? '',
  tick: textAt(snapshot.object, '/status/lastTransitionTime'),
  // A promotion that is under way has written its id already, and still counts as one since the baseline.
  promotion: isPromoting(snapshot) ? 'under way' : promotionId(snapshot),
});

/** The primary's images do not prove a promotion: a release that changes only configuration has the same ones. */
export const hasPromoted = (snapshot: ControllerSnapshot, { baseline: then }: Revision): boolean =>
  promotionId(snapshot) !== then['promotion'];

/** The tick that finds a new revision after a failed one writes the new hash while the phase is still Failed. */
export const hasFailed = (snapshot: ControllerSnapshot, { baseline: then, wasThere }: Revision): boolean => {
  const now = baseline(snapshot);
  const isNewHash = now.hash !== then['hash'];
  if (phaseOf(snapshot) !== 'Failed') return false;
  return now.turn === then['turn'] ? wasThere && !isNewHash && now.tick !== then['tick'] : isNewHash || wasThere;
};

/**
 * The phase stays Failed when the template is reverted to the promoted one. A failed change of a tracked ConfigMap or
 * Secret leaves the same hashes, but there nobody has written the template since the failure.
 */
export const isReverted = (snapshot: ControllerSnapshot, { baseline: then, wasThere }: Revision): boolean => {
  const { hash, turn } = baseline(snapshot);
  if (hash !== textAt(snapshot.object, '/status/lastPromotedSpec') || (wasThere && turn !== then['turn'])) return false;
  if (Object.keys(fieldsOf(valueAt(snapshot.object, '/status/trackedConfigs'))).length === 0) return true;
  const target = objectIn(snapshot.seen, targetOf(snapshot));
  const writers = target === null ? [] : entriesOf(target);
  return writers.some(({ at, owns }) => at >= Date.parse(turn) && owns(pathOf('spec.template')));
};

/**
 * The primary's pod spec is a copy of the target's, with `-primary` after the names of ConfigMaps, Secrets and the app
 * (pkg/canary/deployment_controller.go). A webhook may change either, so a difference is only a reason to wait.
 */
export const mayHaveMissed = (snapshot: ControllerSnapshot): boolean => {
  const [target, primary] = [targetOf(snapshot), primaryOf(snapshot)].map((ref) =>
    canonical(valueAt(objectIn(snapshot.seen, ref) ?? {}, '/spec/template/spec') ?? null).replaceAll('-primary"', '"'),
  );
  return target !== primary;
};
