/** What one part of the peer keeps for the next run, in the rows of its entries. Both methods throw `StoreError`. */
export interface Jobs<State> {
  /** By ID. */
  all(): Promise<Map<string, State>>;
  /** @param state undefined deletes the job */
  save(id: string, state: State | undefined): Promise<void>;
}
