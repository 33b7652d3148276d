import { isSameImage } from '../../kube/objects/image-name.ts';
import { addAt, jsonPatch, valueAt } from '../../kube/objects/json-patch.ts';
import type { KubeObject, Request } from '../../kube/objects/objects.ts';
import type { ControllerSnapshot } from '../../ports/external-controller.ts';
import { type ControllerStatus, UNNOTICED } from '../../rollout/model/external.ts';
import { REVISION, type Revision } from '../../rollout/model/external-note.ts';
import type { ContainerImage } from '../../rollout/model/plan.ts';
import type { Reason, ReasonCode } from '../../rollout/model/reason.ts';
import { countOf, textOf } from '../../util/shape.ts';
import type { Ms } from '../../util/units.ts';
import { deploymentOf, plain, texts } from '../../workloads/deployment/read/shape.ts';

export const textAt = (object: KubeObject, pointer: string): string => textOf(valueAt(object, pointer)) ?? '';
export const countAt = (object: KubeObject, pointer: string): number => countOf(valueAt(object, pointer)) ?? 0;
export const isSet = (object: KubeObject, pointer: string): boolean => valueAt(object, pointer) === true;

/** Lists the container images of any object that has a `spec.template`. */
export const imagesIn = (object: KubeObject | null): readonly ContainerImage[] =>
  object === null ? [] : deploymentOf(object).containers.map(({ name, image }) => ({ container: name, image }));

export const markIn = (object: KubeObject | null): string | null =>
  object === null ? null : (texts(valueAt(object, '/spec/template/metadata/annotations'))[REVISION] ?? null);

/**
 * True if the object's pod template has the revision's annotation and images. The annotation alone is not enough,
 * because `kubectl set image` leaves it unchanged.
 */
export const carries = (object: KubeObject | null, { images, mark }: Pick<Revision, 'images' | 'mark'>): boolean =>
  (mark === null || markIn(object) === mark) &&
  images.every(({ container, image }) =>
    imagesIn(object).some((candidate) => candidate.container === container && isSameImage(candidate.image, image)),
  );

export const reasonOf = (code: ReasonCode, text: string, metric: string | null = null): Reason => ({
  code,
  text,
  metric,
});

export const superseded = (
  templateObject: KubeObject | null,
  stable: KubeObject | null,
  revision: Revision,
): ControllerStatus => {
  const images = imagesIn(templateObject).filter(({ container }) =>
    revision.images.some((candidate) => candidate.container === container),
  );
  const imagesText = plain(images.map(({ image }) => image).join(', ')) || 'another pod template';
  const isReverted = images.length > 0 && carries(stable, { images, mark: null });
  const text = isReverted
    ? `The pod template was reverted to ${imagesText}, which stable runs`
    : `Replaced by a release of ${imagesText}`;
  return { ...UNNOTICED, phase: 'superseded', weight: null, reason: reasonOf('superseded', text) };
};

/**
 * Makes a controller's message safe for a report. URLs and error responses of metrics providers and webhooks are
 * removed, because they may contain tokens.
 */
export const quoted = (message: string): string =>
  plain(
    message
      .slice(0, 2_000)
      .replace(
        /(check \S+ failed|query failed(?: for [^:]+)?|provider \S+ error|(?=: "Error Message))[\s:][\s\S]*/,
        '$1',
      )
      .replace(/\b[a-z]+:\/\/\S+/gi, '(URL omitted)'),
  );

const MS_PER_UNIT: Readonly<Record<string, Ms>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
const MAX_DURATION_MS: Ms = 1e11;

/** Parses a Go duration such as `1m30s`. Returns null if the text is not one. */
export const goDuration = (text: string): Ms | null => {
  if (text.length > 40 || !/^(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ms|s|m|h))+$/.test(text)) return null;
  const parts = [...text.matchAll(/([\d.]+)(ms|s|m|h)/g)];
  return Math.min(
    MAX_DURATION_MS,
    parts.reduce((sum, [, amount, unit = '']) => sum + Number(amount) * (MS_PER_UNIT[unit] ?? 0), 0),
  );
};

/** Builds the patch that sets a boolean `spec` field. Returns no request if the field already has that value. */
export const switched = ({ ref, object }: ControllerSnapshot, field: string, value: boolean): readonly Request[] =>
  isSet(object, `/spec/${field}`) === value ? [] : [jsonPatch(ref, [addAt(`/spec/${field}`, value)])];
