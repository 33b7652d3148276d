import { type Finding, finding } from '../../findings/finding.ts';
import { type ObjectCache, objectIn, refText } from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { deploymentRef } from '../../workloads/deployment/canary/arms.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';

const TRIGGERS = 'image.openshift.io/triggers';

const KEEL = 'keel.sh/policy';

/** The policies by which Keel updates; any other word is none (github.com/keel-hq/keel, internal/policy/policy.go). */
const UPDATING = /^(all|major|minor|patch|force)$|^(glob|regexp):/;

/** Only a warning: whether Keel runs, and whether the next tag fits its policy, is not written on the Deployment. */
export const findKeel = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const ref = deploymentRef(target, 'stable');
  const metadata = objectIn(cache, ref)?.metadata;
  const policy = metadata?.annotations?.[KEEL] ?? metadata?.labels?.[KEEL];
  if (policy === undefined || !UPDATING.test(policy)) return [];
  const message = `${refText(ref)} has \`${KEEL}: ${plain(policy)}\`: Keel may give stable an image as soon as it is pushed, without steps, and also one that was rolled back`;
  const advice = `leave the image to the releases: remove ${KEEL} from the Deployment`;
  return [finding('keel-policy', refText(ref), message, advice)];
};

interface Trigger {
  readonly stream: string;
  /** `spec.template.spec.containers[?(@.name=="web")].image`, or with a number in the brackets. */
  readonly field: string;
}

/** As `oc new-app` and `oc set triggers` write them (github.com/openshift/library-go, pkg/image/trigger/types.go). */
const activeIn = (text: string): readonly Trigger[] => {
  try {
    return listOf(JSON.parse(text))
      .map(fieldsOf)
      .filter(({ paused }) => String(paused) !== 'true')
      .map(({ from, fieldPath }) => ({
        stream: textOf(fieldsOf(from)['name']) ?? '?',
        field: textOf(fieldPath) ?? '',
      }));
  } catch {
    return [];
  }
};

/** One that writes a container which is not released changes nothing of the release. */
const isOfRelease = ({ field }: Trigger, { images, template }: Target): boolean => {
  const [, name] = /@\.name\s*==?\s*\\?["']([^"'\\]+)/.exec(field) ?? [];
  return template !== null || name === undefined || images.some(({ container }) => container === name);
};

/**
 * The controller writes the stream's image whenever the Deployment changes, so that `kubectl set image` and a promotion are
 * undone at once: https://github.com/openshift/origin/issues/25662.
 */
export const findTriggers = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const ref = deploymentRef(target, 'stable');
  const text = objectIn(cache, ref)?.metadata.annotations?.[TRIGGERS];
  const trigger = text === undefined ? undefined : activeIn(text).find((one) => isOfRelease(one, target));
  if (trigger === undefined) return [];
  const message = `${refText(ref)} has an image trigger of OpenShift: whatever is promoted, it puts the image of ImageStreamTag ${plain(trigger.stream)} back`;
  const advice = `leave the image to the releases: \`oc -n ${target.namespace} set triggers deployment/${target.deployment} --manual\``;
  return [finding('openshift-image-trigger', refText(ref), message, advice)];
};
