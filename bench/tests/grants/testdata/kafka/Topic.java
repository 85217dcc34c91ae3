import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** Starts a Kafka broker from a properties file, and creates, writes, reads and deletes a topic. */
public class Topic {
  public static void main(String[] args) throws Exception {
    Properties settings = org.apache.kafka.common.utils.Utils.loadProps(args[0]);
    var broker = new kafka.server.KafkaServer(kafka.server.KafkaConfig.fromProps(settings), org.apache.kafka.common.utils.Time.SYSTEM, scala.Option.empty(), false);
    try {
      broker.startup();
      Map<String, Object> client = Map.of("bootstrap.servers", settings.getProperty("listeners"));
      try (var admin = Admin.create(client);
          var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer());
          var consumer = new KafkaConsumer<>(client, new StringDeserializer(), new StringDeserializer())) {
        admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
        producer.send(new ProducerRecord<>("orders", "first")).get();
        consumer.assign(List.of(new TopicPartition("orders", 0)));
        consumer.seekToBeginning(List.of());
        System.out.println("read " + consumer.poll(Duration.ofMinutes(1)).iterator().next().value());
        admin.deleteTopics(List.of("orders")).all().get();
        System.out.println("deleted");
      }
    } catch (Throwable failure) {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
    Runtime.getRuntime().halt(0); // a shutdown takes seconds
  }
}
