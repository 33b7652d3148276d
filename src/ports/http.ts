/** Redirects are not followed, responses are bounded, secrets are redacted from messages. */
export interface Http<Body = string> {
  get(url: string, options: HttpOptions): Promise<HttpAnswer>;
  /** With its `Content-Type` among the headers. What was sent may have had its effect, so it is tried once unless `retries` is given. */
  send(method: 'POST' | 'PUT' | 'PATCH', url: string, body: Body, options: HttpOptions): Promise<HttpAnswer>;
}

export interface AnyMethodHttp {
  /** Sent once, whatever the method. */
  request(method: string, url: string, body: string | null, options: HttpOptions): Promise<HttpAnswer>;
}

export interface HttpOptions {
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** PEM of the authority to trust instead of the system's. */
  readonly ca: string | null;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** A larger answer is `unreachable`; 16 MiB when left out. */
  readonly largestBytes?: number;
  /** How often a network error or a 5xx is tried again; a GET twice when left out. */
  readonly retries?: number;
}

export type HttpAnswer =
  | { readonly kind: 'answer'; readonly status: number; readonly body: string; readonly retryAfterMs: number | null }
  | { readonly kind: 'unreachable'; readonly message: string; readonly cause?: HttpFailure };

/** The failures that callers treat differently from a failed connection. */
export type HttpFailure = 'timeout' | 'too-large' | 'certificate' | 'cut-off';
