import { parseDeployment } from '../../../base/kube/deployment.ts';
import { isSameImage } from '../../../base/kube/image-name.ts';
import { getValueAtPointer, JsonPatch } from '../../../base/kube/json-patch.ts';
import type { KubeObject, WriteRequest } from '../../../base/kube/objects.ts';
import { asStringMap } from '../../../base/kube/selecting.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import { type ControllerStatus, UNNOTICED_STATUS } from '../../../base/model/controller.ts';
import { type ControllerRevision, REVISION_ANNOTATION } from '../../../base/model/controller-note.ts';
import type { ContainerImage } from '../../../base/model/plan.ts';
import type { Reason, ReasonCode } from '../../../base/model/reason.ts';
import type { ControllerSnapshot } from '../../../base/ports/external-controller.ts';
import { asCount, asString } from '../../../base/util/shape.ts';

export const getStringAtPointer = (object: KubeObject, pointer: string): string =>
  asString(getValueAtPointer(object, pointer)) ?? '';
export const getCountAtPointer = (object: KubeObject, pointer: string): number =>
  asCount(getValueAtPointer(object, pointer)) ?? 0;
export const isTrueAtPointer = (object: KubeObject, pointer: string): boolean =>
  getValueAtPointer(object, pointer) === true;

/** Lists the container images of any object that has a `spec.template`. */
export const listPodTemplateImages = (object: KubeObject | null): readonly ContainerImage[] =>
  object === null ? [] : parseDeployment(object).containers.map(({ name, image }) => ({ container: name, image }));

export const getRevisionAnnotation = (object: KubeObject | null): string | null =>
  object === null
    ? null
    : (asStringMap(getValueAtPointer(object, '/spec/template/metadata/annotations'))[REVISION_ANNOTATION] ?? null);

/**
 * True if the object's pod template has the revision's annotation and images. The annotation alone is not enough,
 * because `kubectl set image` leaves it unchanged.
 */
export const podTemplateMatchesRevision = (
  object: KubeObject | null,
  { images, annotationValue }: Pick<ControllerRevision, 'images' | 'annotationValue'>,
): boolean =>
  (annotationValue === null || getRevisionAnnotation(object) === annotationValue) &&
  images.every(({ container, image }) =>
    listPodTemplateImages(object).some(
      (candidate) => candidate.container === container && isSameImage(candidate.image, image),
    ),
  );

export const createOutcomeReason = (code: ReasonCode, text: string, metric: string | null = null): Reason => ({
  code,
  text,
  metric,
});

export const buildSupersededStatus = (
  templateObject: KubeObject | null,
  stable: KubeObject | null,
  revision: ControllerRevision,
): ControllerStatus => {
  const images = listPodTemplateImages(templateObject).filter(({ container }) =>
    revision.images.some((candidate) => candidate.container === container),
  );
  const imagesText = toSanitizedLine(images.map(({ image }) => image).join(', ')) || 'another pod template';
  const isReverted = images.length > 0 && podTemplateMatchesRevision(stable, { images, annotationValue: null });
  const text = isReverted
    ? `The pod template was reverted to ${imagesText}, which stable runs`
    : `Replaced by a release of ${imagesText}`;
  return { ...UNNOTICED_STATUS, phase: 'superseded', weight: null, reason: createOutcomeReason('superseded', text) };
};

/**
 * Makes a controller's message safe for a report. URLs and error responses of metrics providers and webhooks are
 * removed, because they may contain tokens.
 */
export const sanitizeControllerMessage = (message: string): string =>
  toSanitizedLine(
    message
      .slice(0, 2_000)
      .replace(
        /(check \S+ failed|query failed(?: for [^:]+)?|provider \S+ error|(?=: "Error Message))[\s:][\s\S]*/,
        '$1',
      )
      .replace(/\b[a-z]+:\/\/\S+/gi, '(URL omitted)'),
  );

/** Builds the patch that sets a boolean `spec` field. Returns no request if the field already has that value. */
export const buildBooleanSpecFieldPatch = (
  { ref, object }: ControllerSnapshot,
  field: string,
  value: boolean,
): readonly WriteRequest[] =>
  isTrueAtPointer(object, `/spec/${field}`) === value
    ? []
    : [JsonPatch.request(ref, [JsonPatch.add(`/spec/${field}`, value)])];
