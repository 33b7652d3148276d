// Detects tools that change stable's image on their own: Keel and OpenShift's image triggers.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { formatObjectRef } from '../../../base/kube/refs.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import type { Target } from '../../../base/model/target.ts';
import { asArray, asRecord, asString } from '../../../base/util/shape.ts';
import { getDeploymentRef } from '../../../core/workloads/pods.ts';
import type { CheckContext } from '../define-rule.ts';

const IMAGE_TRIGGERS_ANNOTATION = 'image.openshift.io/triggers';

const KEEL_POLICY_KEY = 'keel.sh/policy';

/**
 * Matches the policies under which Keel updates images. Any other value disables updates (github.com/keel-hq/keel,
 * internal/policy/policy.go).
 */
const KEEL_UPDATE_POLICY = /^(all|major|minor|patch|force)$|^(glob|regexp):/;

/**
 * Warns about a `keel.sh/policy` on stable. It is not an error, because the Deployment does not show whether Keel is
 * running or whether the next tag matches the policy.
 */
export const checkKeelPolicy = ({ cache, target }: CheckContext, report: ReportFinding): void => {
  const ref = getDeploymentRef(target, 'stable');
  const metadata = cache.get(ref)?.metadata;
  const policy = metadata?.annotations?.[KEEL_POLICY_KEY] ?? metadata?.labels?.[KEEL_POLICY_KEY];
  if (policy === undefined || !KEEL_UPDATE_POLICY.test(policy)) return;
  report('keel-policy', {
    where: formatObjectRef(ref),
    message: `${formatObjectRef(ref)} has \`${KEEL_POLICY_KEY}: ${toSanitizedLine(policy)}\`. Keel may deploy an image to stable as soon as it is pushed, without canary steps, even after a rollback.`,
    advice: `Remove ${KEEL_POLICY_KEY} from the Deployment, so that only releases change the image.`,
  });
};

interface ImageTrigger {
  readonly imageStream: string;
  /**
   * The field that the trigger writes, such as `spec.template.spec.containers[?(@.name=="web")].image`. The brackets
   * may hold an index instead.
   */
  readonly fieldPath: string;
}

/**
 * Parses the unpaused OpenShift image triggers, in the format that `oc new-app` and `oc set triggers` write
 * (github.com/openshift/library-go, pkg/image/trigger/types.go).
 */
const parseActiveImageTriggers = (text: string): readonly ImageTrigger[] => {
  try {
    return asArray(JSON.parse(text))
      .map(asRecord)
      .filter(({ paused }) => String(paused) !== 'true')
      .map(({ from, fieldPath }) => ({
        imageStream: asString(asRecord(from)['name']) ?? '?',
        fieldPath: asString(fieldPath) ?? '',
      }));
  } catch {
    return [];
  }
};

/** An image trigger matters only if it may write to a container that this release updates. */
const isTriggerForReleasedContainer = ({ fieldPath }: ImageTrigger, { images, template }: Target): boolean => {
  const [, name] = /@\.name\s*==?\s*\\?["']([^"'\\]+)/.exec(fieldPath) ?? [];
  return template !== null || name === undefined || images.some(({ container }) => container === name);
};

/**
 * OpenShift's trigger controller restores the image stream's image whenever the Deployment changes, which immediately
 * undoes `kubectl set image` or a promotion: https://github.com/openshift/origin/issues/25662
 */
export const checkOpenShiftImageTriggers = ({ cache, target }: CheckContext, report: ReportFinding): void => {
  const ref = getDeploymentRef(target, 'stable');
  const annotation = cache.get(ref)?.metadata.annotations?.[IMAGE_TRIGGERS_ANNOTATION];
  if (annotation === undefined) return;
  const trigger = parseActiveImageTriggers(annotation).find((candidate) =>
    isTriggerForReleasedContainer(candidate, target),
  );
  if (trigger === undefined) return;
  report('openshift-image-trigger', {
    where: formatObjectRef(ref),
    message: `${formatObjectRef(ref)} has an OpenShift image trigger, which reverts any promoted image to ImageStreamTag ${toSanitizedLine(trigger.imageStream)}.`,
    advice: `Disable the trigger: \`oc -n ${target.namespace} set triggers deployment/${target.deployment} --manual\``,
  });
};
