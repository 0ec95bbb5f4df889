export type AdmissionMode = 'open' | 'allow' | 'deny';
export type AdmissionList = 'allow' | 'deny';

export interface AdmissionQuery {
  readonly list: AdmissionList;
  readonly after?: string;
  readonly limit: number;
}

export interface AdmissionPage {
  readonly mode: AdmissionMode;
  readonly sha1s: readonly string[];
  readonly next: string | null;
}

export type AdmissionChange =
  | { readonly mode: AdmissionMode }
  | { readonly list: AdmissionList; readonly add?: readonly string[]; readonly remove?: readonly string[] };
