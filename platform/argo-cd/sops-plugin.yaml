# Decrypts the Secrets of an Application whose source has `plugin: {name: sops}`.
# https://argo-cd.readthedocs.io/en/stable/operator-manual/config-management-plugins/
apiVersion: v1
kind: ConfigMap
metadata:
  name: sops-plugin
data:
  plugin.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: ConfigManagementPlugin
    metadata: {name: sops}
    spec:
      generate:
        command: [sh, -c]
        args:
          - |
            set -e
            for file in * .[!.]* ..?*; do
              [ -e "$file" ] || [ -L "$file" ] || continue
              case $file in
              application.yaml | README | README.md | .sops.yaml | .git* | .argocd-source*) ;;
              *.sops.yaml) echo ---; sops decrypt "./$file" ;;
              *)
                echo "$file would be skipped: name each Secret NAME.sops.yaml, in no subfolder" >&2
                exit 1
                ;;
              esac
            done
