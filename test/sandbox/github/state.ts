import type { Contract } from './contract.ts';

export interface Reaction {
  readonly comment: number;
  readonly content: string;
  readonly author: string;
}

export interface Comment {
  readonly id: number;
  readonly issue: number;
  body: string;
  /** How often it was edited. */
  edits: number;
  readonly author: string;
  /** ISO, in whole seconds as GitHub has them. */
  readonly createdAt: string;
  updatedAt: string;
}

export interface CommitStatus {
  readonly id: number;
  readonly createdAt: string;
  readonly sha: string;
  readonly state: string;
  readonly context: string;
  readonly description: string;
  readonly targetUrl: string;
}

export interface PullRequest {
  readonly number: number;
  readonly headSha: string;
  readonly state?: 'open' | 'closed';
  readonly base?: string;
  /** Commits besides the head that belong to it. */
  readonly commits?: readonly string[];
  readonly isFork?: boolean;
}

/** A workflow of the repository, and how its runs go. */
export interface PlayedWorkflow {
  /** Its name in `.github/workflows`. */
  readonly file: string;
  readonly text: string;
  /** Branches and tags that have it so; default: `main`, which is the default branch. */
  readonly on?: readonly string[];
  readonly isDisabled?: boolean;
  /** What is unlike the usual run, which passes after some seconds. */
  readonly plays?: (run: PlayedRun) => Partial<PlayedRun>;
}

export interface PlayedRun {
  readonly id: number;
  readonly file: string;
  readonly ref: string;
  readonly inputs: Readonly<Record<string, string>>;
  readonly title: string;
  readonly startedAt: number;
  /** Before a runner has it, as the status `waits`. */
  readonly queuedMs: number;
  readonly waits: string;
  readonly takesMs: number;
  readonly conclusion: string;
  cancelledAt: number | null;
}

export interface GitHubState {
  readonly repository: string;
  readonly isPrivate: boolean;
  readonly pulls: readonly PullRequest[];
  readonly comments: Comment[];
  readonly deleted: Comment[];
  /** The newest first; on `main` unless they say otherwise. */
  readonly commits: readonly { readonly sha: string; readonly message: string; readonly branch?: string }[];
  /** Deployment records as they were sent. */
  readonly records: Map<string, Readonly<Record<string, string>>>;
  readonly reactions: Reaction[];
  /** The role of everybody who has one, by login. A public repository can be read by anybody else. */
  readonly roles: Record<string, string>;
  readonly statuses: CommitStatus[];
  readonly workflows: readonly PlayedWorkflow[];
  readonly runs: PlayedRun[];
  /** What the job's token may not do. */
  readonly lacks: readonly ('actions' | 'contents')[];
  /** Whether a dispatch can say which run it started, which Enterprise Servers up to 3.19 cannot. */
  readonly hasRunDetails: boolean;
}

export interface Answer {
  readonly code: number;
  readonly body: unknown;
  readonly headers?: Record<string, string>;
}

export interface RouteRequest {
  readonly state: GitHubState;
  readonly contract: Contract;
  readonly url: URL;
  readonly parameters: readonly string[];
  readonly body: unknown;
}

export interface Route {
  readonly method: string;
  readonly template: string;
  readonly parameters: readonly string[];
  readonly handle: (request: RouteRequest) => Answer;
}
