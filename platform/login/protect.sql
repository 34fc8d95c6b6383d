-- Gives realms that exist already the protection of home.json and master-realm.json, before Keycloak
-- starts. Keycloak imports a realm only once, and its API would need your administrator's password.
DO $$
BEGIN
  IF to_regclass('realm_attribute') IS NULL THEN
    RETURN;  -- the first start
  END IF;

  INSERT INTO realm_attribute (realm_id, name, value)
  SELECT realm.id, wanted.name, wanted.value
  FROM realm, (VALUES ('bruteForceProtected', 'true'), ('failureFactor', '5')) AS wanted (name, value)
  WHERE realm.id NOT IN (
    SELECT realm_id FROM realm_attribute WHERE name = 'bruteForceProtected' AND value = 'true'
  )
  ON CONFLICT (name, realm_id) DO UPDATE SET value = excluded.value;

  UPDATE realm SET password_policy = 'length(12) and notUsername'
  WHERE name = 'home' AND coalesce(password_policy, '') = '';

  -- The gateway does not lead to this realm, so its login page must not be there.
  INSERT INTO realm_attribute (realm_id, name, value)
  SELECT id, 'frontendUrl', 'http://localhost:8080' FROM realm WHERE name = 'master'
  ON CONFLICT (name, realm_id) DO UPDATE SET value = excluded.value;
END
$$;
