import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.RegistryConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;

/** A provider that listens at the address in the argument, and its consumer. */
public class Main {
    public interface Greeter {
        String greet();
    }

    public static class Provider implements Greeter {
        public String greet() {
            return "hello";
        }
    }

    public static void main(String[] args) throws Exception {
        var application = new ApplicationConfig("demo");
        application.setQosEnable(false);
        var protocol = new ProtocolConfig("dubbo", Integer.parseInt(args[0].split(":")[1]));
        protocol.setHost(args[0].split(":")[0]);
        var service = new ServiceConfig<Greeter>();
        service.setInterface(Greeter.class);
        service.setRef(new Provider());
        var reference = new ReferenceConfig<Greeter>();
        reference.setInterface(Greeter.class);
        reference.setScope("remote");
        reference.setCheck(false);
        reference.setLazy(true);
        var registry = new RegistryConfig("zookeeper://" + System.getenv("TROUPE_SERVER").replaceFirst(",", "?backup="));
        DubboBootstrap.getInstance().application(application).registry(registry).protocol(protocol).service(service).reference(reference).start();
        reference.get();
        Thread.currentThread().join();
    }
}
