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

/** Of anything with a `spec.template`. */
export const imagesIn = (object: KubeObject | null): readonly ContainerImage[] =>
  object === null ? [] : deploymentOf(object).containers.map(({ name, image }) => ({ container: name, image }));

export const markIn = (object: KubeObject | null): string | null =>
  object === null ? null : (texts(valueAt(object, '/spec/template/metadata/annotations'))[REVISION] ?? null);

/** The mark alone does not tell: `kubectl set image` leaves it where it is. */
export const carries = (object: KubeObject | null, { images, mark }: Pick<Revision, 'images' | 'mark'>): boolean =>
  (mark === null || markIn(object) === mark) &&
  images.every(({ container, image }) =>
    imagesIn(object).some((one) => one.container === container && isSameImage(one.image, image)),
  );

export const reasonOf = (code: ReasonCode, text: string, metric: string | null = null): Reason => ({
  code,
  text,
  metric,
});

export const superseded = (
  holder: KubeObject | null,
  stable: KubeObject | null,
  revision: Revision,
): ControllerStatus => {
  const images = imagesIn(holder).filter(({ container }) => revision.images.some((one) => one.container === container));
  const named = plain(images.map(({ image }) => image).join(', ')) || 'another pod template';
  const isBack = images.length > 0 && carries(stable, { images, mark: null });
  const text = isBack
    ? `The pod template was reverted to ${named}, which stable runs`
    : `Replaced by a release of ${named}`;
  return { ...UNNOTICED, phase: 'superseded', weight: null, reason: reasonOf('superseded', text) };
};

/** What a controller said, fit for a report: addresses of stores and webhooks hold tokens, and so may their answers. */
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

const UNITS: Readonly<Record<string, Ms>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
const LONGEST_MS: Ms = 1e11;

/** As Go writes one, `1m30s`; null: it is none. */
export const goDuration = (text: string): Ms | null => {
  if (text.length > 40 || !/^(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ms|s|m|h))+$/.test(text)) return null;
  const parts = [...text.matchAll(/([\d.]+)(ms|s|m|h)/g)];
  return Math.min(
    LONGEST_MS,
    parts.reduce((sum, [, amount, unit = '']) => sum + Number(amount) * (UNITS[unit] ?? 0), 0),
  );
};

/** [] where the field of the spec is so already. */
export const switched = ({ ref, object }: ControllerSnapshot, field: string, value: boolean): readonly Request[] =>
  isSet(object, `/spec/${field}`) === value ? [] : [jsonPatch(ref, [addAt(`/spec/${field}`, value)])];
