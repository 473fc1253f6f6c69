{{- define "quorate.keySecret" -}}
{{- .Values.signingKey.existingSecret | default (printf "%s-signing-key" (include "quorate.name" .)) -}}
{{- end }}

{{/*
The signing key as PEM. It is empty if Helm cannot read the existing Secret. A generated key is saved in .Release, which
all templates share, so that the notes describe the key that is installed.
*/}}
{{- define "quorate.key" -}}
{{- if not (hasKey .Release "signingKey") }}
  {{- $name := include "quorate.keySecret" . }}
  {{- $key := "" }}
  {{- with lookup "v1" "Secret" .Release.Namespace $name }}
    {{- $key = dig "data" "key.pem" "" . | b64dec }}
    {{- if not $key }}
      {{- fail (printf "signingKey.existingSecret: the Secret %s has no key \"key.pem\"" $name) }}
    {{- end }}
  {{- end }}
  {{- if not (or $key .Values.signingKey.existingSecret) }}
    {{- $key = genPrivateKey "ed25519" }}
  {{- end }}
  {{- $_ := set .Release "signingKey" $key }}
{{- end }}
{{- .Release.signingKey }}
{{- end }}

{{/*
The fingerprint of a private key: SHA256: and the unpadded base64 of the digest of its SubjectPublicKeyInfo. Helm exposes
a public key only inside a certificate, and a digest only as hex, of which three digits make two base64 characters.
*/}}
{{- define "quorate.fingerprint" -}}
{{- $certificate := (genSelfSignedCertWithKey "quorate" nil nil 1 .).Cert }}
{{- $der := regexReplaceAll "-----[A-Z ]+-----|\\s" $certificate "" | b64dec }}
{{- $header := b64dec "MCowBQYDK2VwAyEA" }}
{{- if not (contains $header $der) }}
  {{- fail "signingKey.existingSecret: \"key.pem\" is not an Ed25519 key; create one with: quorate certs signing-key --to-file key.pem" }}
{{- end }}
{{- $hex := print ((splitn $header 2 $der)._1 | trunc 32 | printf "%s%s" $header | sha256sum) "00" }}
{{- $alphabet := splitList "" "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/" }}
{{- $text := "" }}
{{- range regexFindAll "..." $hex -1 }}
  {{- $bits := int (print "0x" .) }}
  {{- $text = print $text (index $alphabet (div $bits 64)) (index $alphabet (mod $bits 64)) }}
{{- end }}
{{- print "SHA256:" (trunc 43 $text) }}
{{- end }}
