// Evaluates the subset of GitHub Actions expressions that the examples use. They run as JavaScript, so use this only
// for the workflows of this repository.
// https://docs.github.com/en/actions/reference/workflows-and-actions/expressions

export type ExpressionContexts = Readonly<Record<string, unknown>>;

const toLowerCaseString = (value: unknown): string => String(value ?? '').toLowerCase();

const FUNCTIONS = {
  fromJSON: JSON.parse,
  startsWith: (value: unknown, start: unknown): boolean =>
    toLowerCaseString(value).startsWith(toLowerCaseString(start)),
  contains: (container: unknown, value: unknown): boolean =>
    (Array.isArray(container) ? container.map(toLowerCaseString) : toLowerCaseString(container)).includes(
      toLowerCaseString(value),
    ),
};

/**
 * A property of a missing object is empty, and a property name may contain hyphens. An unknown context or function
 * throws.
 */
export const evaluateWorkflowExpression = (expression: string, contexts: ExpressionContexts): unknown => {
  const code = expression.replace(/'[^']*'|\.([A-Za-z_][\w-]*)/g, (token, name?: string) =>
    name === undefined ? token : `?.['${name}']`,
  );
  const scope = { ...FUNCTIONS, ...contexts };
  return new Function(...Object.keys(scope), `return (${code});`)(...Object.values(scope));
};

export const interpolateExpressions = (value: unknown, contexts: ExpressionContexts): string =>
  String(value).replace(/\$\{\{(.*?)\}\}/gs, (_, expression: string) =>
    String(evaluateWorkflowExpression(expression, contexts) ?? ''),
  );

/** Evaluates the `if` of a job or step, with or without `${{ }}`. */
export const evaluateIfCondition = (condition: string | undefined, contexts: ExpressionContexts): boolean =>
  condition === undefined ||
  Boolean(evaluateWorkflowExpression(condition.replace(/^\$\{\{(.*)\}\}$/s, '$1'), contexts));
