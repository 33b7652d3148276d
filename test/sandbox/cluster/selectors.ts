import type { LabelSelector } from './objects.ts';
import { buildBadRequestError } from './status.ts';

type Labels = Readonly<Record<string, string>>;
type Requirement = (labels: Labels) => boolean;

const buildSetRequirement = (key: string, operator: string, values: readonly string[]): Requirement => {
  switch (operator.toLowerCase()) {
    case 'in':
      return (labels) => labels[key] !== undefined && values.includes(labels[key]);
    case 'notin':
      return (labels) => labels[key] === undefined || !values.includes(labels[key]);
    case 'exists':
      return (labels) => labels[key] !== undefined;
    default:
      return (labels) => labels[key] === undefined;
  }
};

const LABEL_KEY_PATTERN = '[A-Za-z0-9](?:[-A-Za-z0-9_./]*[A-Za-z0-9])?';
const LABEL_VALUE_PATTERN = '[A-Za-z0-9]?[-A-Za-z0-9_.]*';

const parseRequirement = (text: string): Requirement => {
  const set = new RegExp(`^(${LABEL_KEY_PATTERN})\\s+(in|notin)\\s*\\(([^()]*)\\)$`).exec(text);
  if (set) {
    const values = (set[3] ?? '').split(',').map((value) => value.trim());
    return buildSetRequirement(set[1] ?? '', set[2] ?? '', values);
  }
  const equality = new RegExp(`^(${LABEL_KEY_PATTERN})\\s*(==|=|!=)\\s*(${LABEL_VALUE_PATTERN})$`).exec(text);
  if (equality)
    return buildSetRequirement(equality[1] ?? '', equality[2] === '!=' ? 'notin' : 'in', [equality[3] ?? '']);
  const absent = new RegExp(`^!\\s*(${LABEL_KEY_PATTERN})$`).exec(text);
  if (absent) return buildSetRequirement(absent[1] ?? '', 'doesnotexist', []);
  if (new RegExp(`^${LABEL_KEY_PATTERN}$`).test(text)) return buildSetRequirement(text, 'exists', []);
  throw buildBadRequestError(`unable to parse requirement: ${JSON.stringify(text)}`);
};

/** Parses a `labelSelector` parameter with equality-based and set-based requirements, such as `a=b,c in (d, e),!f`. */
export const parseLabelSelector = (text: string): Requirement => {
  const parts = text.trim() === '' ? [] : text.split(/,(?![^()]*\))/).map((part) => part.trim());
  const requirements = parts.map(parseRequirement);
  return (labels) => requirements.every((matches) => matches(labels));
};

/** Matches labels against a LabelSelector. An empty selector matches everything. */
export const matchesSelector = (selector: LabelSelector, labels: Labels = {}): boolean =>
  Object.entries(selector.matchLabels ?? {}).every(([key, value]) => labels[key] === value) &&
  (selector.matchExpressions ?? []).every(({ key, operator, values }) =>
    buildSetRequirement(key, operator, values ?? [])(labels),
  );

/** Matches labels against a Service's selector. A missing or empty selector matches nothing. */
export const serviceSelects = (selector: Labels | undefined, labels: Labels = {}): boolean =>
  selector !== undefined &&
  Object.keys(selector).length > 0 &&
  Object.entries(selector).every(([key, value]) => labels[key] === value);

const EVENT_SELECTOR_FIELDS: readonly unknown[] = ['type', 'involvedObject.kind', 'involvedObject.uid'];

export const parseFieldSelector = (text: string, plural: string): ((object: object) => boolean) => {
  const parts = text.split(',').filter((part) => part !== '');
  const checks = parts.map((part) => {
    const [, field, operator, value] = /^([^=!]+)(==|=|!=)(.*)$/.exec(part) ?? [];
    if (
      field !== 'metadata.name' &&
      field !== 'metadata.namespace' &&
      !(plural === 'events' && EVENT_SELECTOR_FIELDS.includes(field))
    )
      throw buildBadRequestError(
        `${JSON.stringify(field ?? part)} is not a known field selector: only "metadata.name", "metadata.namespace"`,
      );
    const readField = (object: object): unknown =>
      (field ?? '').split('.').reduce<unknown>((part, key) => Object(part)[key], object);
    return (object: object): boolean => (readField(object) === value) === (operator !== '!=');
  });
  return (object) => checks.every((matches) => matches(object));
};
