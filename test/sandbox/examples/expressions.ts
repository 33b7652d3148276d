// GitHub's expressions, as far as the examples use them. Only for the workflows of this repository: they run as JavaScript.
// https://docs.github.com/en/actions/reference/workflows-and-actions/expressions

export type Contexts = Readonly<Record<string, unknown>>;

const lower = (value: unknown): string => String(value ?? '').toLowerCase();

const FUNCTIONS = {
  fromJSON: JSON.parse,
  startsWith: (value: unknown, start: unknown): boolean => lower(value).startsWith(lower(start)),
  contains: (within: unknown, value: unknown): boolean =>
    (Array.isArray(within) ? within.map(lower) : lower(within)).includes(lower(value)),
};

/** A property of a missing object is empty, and a name may have hyphens. An unknown context or function throws. */
export const evaluate = (expression: string, contexts: Contexts): unknown => {
  const code = expression.replace(/'[^']*'|\.([A-Za-z_][\w-]*)/g, (token, name?: string) =>
    name === undefined ? token : `?.['${name}']`,
  );
  const scope = { ...FUNCTIONS, ...contexts };
  return new Function(...Object.keys(scope), `return (${code});`)(...Object.values(scope));
};

export const interpolate = (value: unknown, contexts: Contexts): string =>
  String(value).replace(/\$\{\{(.*?)\}\}/gs, (_, expression: string) => String(evaluate(expression, contexts) ?? ''));

/** An `if`, with or without braces. */
export const holds = (condition: string | undefined, contexts: Contexts): boolean =>
  condition === undefined || Boolean(evaluate(condition.replace(/^\$\{\{(.*)\}\}$/s, '$1'), contexts));
