/** The format of an input's value. Each format is explained in docs/reference/inputs.md. */
export type InputType =
  'string' | 'number' | 'boolean' | 'choice' | 'duration' | 'list' | 'path' | 'url' | 'yaml' | 'headers' | 'pem';

export interface InputDefinition {
  readonly name: string;
  readonly type: InputType;
  /** The default as the documentation shows it, which is `defaultValue` or `defaultDescription`. */
  readonly displayedDefault: string | null;
  /** The value that is used if the input is unset, written as a user would write it. */
  readonly defaultValue: string | null;
  /**
   * Describes, in Markdown, a default that is computed from other inputs, the cluster or the runner. The text is only
   * documentation, and is never parsed as the input's value.
   */
  readonly defaultDescription: string | null;
  /** The shortest valid value of a duration input. Null means `1s`. */
  readonly minDuration: string | null;
  /** The longest valid value of a duration input. Null means `MAX_DURATION_MS`. */
  readonly maxDuration: string | null;
  /** A one-line example value. test/unit/config/examples.test.ts checks that the parser accepts it. */
  readonly example: string;
  /** The input's one-sentence description in action.yml. */
  readonly description: string;
  /** Further documentation in Markdown about the input's formats, limits and required permissions. */
  readonly details: string | null;
  /** True if the input's value is a secret, which is masked before anything else runs. */
  readonly secret: boolean;
  readonly inConfigFile: boolean;
  /** The valid values of a choice or boolean input, or null for other types. */
  readonly allowed: readonly string[] | null;
  /**
   * The input's default in action.yml, which the GitHub runner fills in. Use it only for inputs that the config file
   * cannot set, because the action would take the default for a workflow value and override the file.
   */
  readonly actionDefault: string | null;
}

export interface InputGroup {
  readonly title: string;
  readonly inputs: readonly InputDefinition[];
}

type InputOptions = Partial<Omit<InputDefinition, 'displayedDefault'>> &
  Pick<InputDefinition, 'name' | 'type' | 'example' | 'description'>;

/** Makes a misspelt option a compile error, because TypeScript does not check an inferred type for unknown keys. */
type NoUnknownOptions<Options> = Record<Exclude<keyof Options, keyof InputOptions>, never>;

/**
 * Wraps text in GitHub's `${{ … }}` expression syntax. Never use it in a description, because the runner rejects
 * expressions anywhere in action.yml except in a default.
 */
export const formatWorkflowExpression = (context: string): string => `\${{ ${context} }}`;

/** Fills in an input's optional fields. The result keeps the literal types of its name, choices and default. */
export const defineInput = <const Options extends InputOptions>(
  options: Options & NoUnknownOptions<Options>,
): InputDefinition & Options => ({
  displayedDefault: options.defaultValue ?? options.defaultDescription ?? null,
  defaultValue: null,
  defaultDescription: null,
  minDuration: null,
  maxDuration: null,
  details: null,
  secret: false,
  inConfigFile: true,
  allowed: null,
  actionDefault: null,
  ...options,
});
