/** The format of an input's value. Each format is explained in docs/reference/inputs.md. */
export type InputType =
  | 'string'
  | 'number'
  | 'boolean'
  | 'choice'
  | 'duration'
  | 'list'
  | 'path'
  | 'url'
  | 'yaml'
  | 'headers'
  | 'pem';

export interface InputDefinition {
  readonly name: string;
  readonly type: InputType;
  /**
   * The default as shown in the documentation, either a value or a description in Markdown. Null if the input has no
   * default.
   */
  readonly default: string | null;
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
   * The default in action.yml, which the runner fills in. Use it only for inputs that the config file cannot set,
   * because it looks like an explicit input and would override the file.
   */
  readonly actionDefault: string | null;
}

export interface InputGroup {
  readonly title: string;
  readonly inputs: readonly InputDefinition[];
}

type InputOptions = Partial<InputDefinition> & Pick<InputDefinition, 'name' | 'type' | 'example' | 'description'>;

/**
 * Wraps text in GitHub's `${{ … }}` expression syntax. Never use it in a description, because the runner rejects
 * expressions anywhere in action.yml except in a default.
 */
export const formatWorkflowExpression = (context: string): string => `\${{ ${context} }}`;

export const defineInput = (options: InputOptions): InputDefinition => ({
  default: null,
  details: null,
  secret: false,
  inConfigFile: true,
  allowed: null,
  actionDefault: null,
  ...options,
});
