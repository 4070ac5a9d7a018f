// SPDX-License-Identifier: Apache-2.0
/// <reference lib="esnext.disposable" />

export interface StartOptions {
  /** Additional flags for `sluice serve`, such as `['--queues', 'mail:10/s']`. */
  args?: readonly string[] | undefined;
  /** Stores data in this directory, which `stop()` keeps. By default, data is in memory. */
  dataDir?: string | undefined;
  /** Runs the server on a clock that only `runFor()` and `advance()` move. Default: false. */
  virtualTime?: boolean | undefined;
  /** Copies `Server.environment` into `process.env` until `stop()`. Default: true. */
  setEnvironment?: boolean | undefined;
}

export interface WaitOptions {
  /** Full names of queues and subscriptions. Default: all. */
  names?: readonly string[] | undefined;
  /** In seconds of real time. Default: 30. */
  timeout?: number | undefined;
  /** Leaves out tasks and retries that are due later. Default: false. */
  ignoreScheduled?: boolean | undefined;
}

export interface RunForOptions {
  /** In seconds of real time. Default: 30. */
  timeout?: number | undefined;
}

/** The part of `@grpc/grpc-js` that `tasksClientOptions()` uses. */
export interface Grpc {
  credentials: {createInsecure(): unknown};
}

// Not an interface, which would not satisfy the index signature of the client's options.
/** Options for the constructor of `CloudTasksClient`. */
export type TasksClientOptions = {
  apiEndpoint: string;
  port: number;
  // biome-ignore lint/suspicious/noExplicitAny: the type belongs to the caller's copy of gRPC
  sslCreds: any;
};

export interface Server extends AsyncDisposable {
  /** `127.0.0.1:PORT`, for gRPC and HTTP. */
  readonly address: string;
  readonly port: number;
  readonly pid: number;
  /** Variables that point Pub/Sub clients and `sluice` commands at the server. */
  readonly environment: Readonly<Record<string, string>>;
  /**
   * Options for `new CloudTasksClient()`, which does not read its endpoint from the environment.
   *
   * @param grpc the `grpc` export of the client's `google-gax`. By default it is resolved through
   *     the `@google-cloud/tasks` that is installed in the project.
   */
  tasksClientOptions(grpc?: Grpc): TasksClientOptions;
  /**
   * Lets time pass. Jobs, tasks, retries and pushes happen when they are due, and are done when
   * this resolves. At the timeout, rejects with how far the clock got and what held it up. Requires
   * `virtualTime`.
   */
  runFor(seconds: number, options?: RunForOptions): Promise<void>;
  /** Makes the clock jump forward, as if the server had been down. Requires `virtualTime`. */
  advance(seconds: number): Promise<void>;
  /** Deletes all resources and recreates the declared ones. Not with `dataDir`. */
  reset(): Promise<void>;
  /** Resolves when no work is left. At the timeout, rejects with a list of the remaining work. */
  wait(options?: WaitOptions): Promise<void>;
  /** Everything the server has logged so far. Also works after `stop()`. */
  log(): string;
  /** Stops the server and restores `process.env`. Further calls have no effect. */
  stop(): Promise<void>;
}

/**
 * Starts a server on a free port and resolves when it accepts requests. If it does not start, the
 * error contains its log. The server is killed if this process ends without calling `stop()`.
 */
export function start(options?: StartOptions): Promise<Server>;

/** The path of the native `sluice` binary. Throws if there is none for this platform. */
export function binary(): string;
