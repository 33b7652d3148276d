/** The format of an input's text. docs/reference/inputs.md explains each. */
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
  /** The default for display: a value, or a description in Markdown. null: none. */
  readonly default: string | null;
  /** A one-line value that the parser accepts (test/config/examples.test.ts). */
  readonly example: string;
  /** One plain sentence, used in action.yml. */
  readonly description: string;
  /** Formats, limits and permissions, as sentences in Markdown. */
  readonly details: string | null;
  /** The value is masked before anything else happens. */
  readonly secret: boolean;
  readonly inConfigFile: boolean;
  /** The valid values of a choice or boolean; otherwise null. */
  readonly allowed: readonly string[] | null;
  /**
   * The default that the runner fills in. Only for inputs that the config file cannot set: it looks like an explicit
   * input, so it would override the file.
   */
  readonly actionDefault: string | null;
}

export interface InputGroup {
  readonly title: string;
  readonly inputs: readonly InputDefinition[];
}

type Given = Partial<InputDefinition> & Pick<InputDefinition, 'name' | 'type' | 'example' | 'description'>;

/** A workflow expression. Never use one in a description: the runner rejects it anywhere in action.yml but a default. */
export const expression = (context: string): string => `\${{ ${context} }}`;

export const input = (given: Given): InputDefinition => ({
  default: null,
  details: null,
  secret: false,
  inConfigFile: true,
  allowed: null,
  actionDefault: null,
  ...given,
});
